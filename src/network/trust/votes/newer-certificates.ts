import type { Certificate } from './certificate.ts';
import type { CertifierOptions, MessageOutcome } from './certifier-options.ts';
import type { ModelState } from './heights.ts';
import type { VotesMessage } from './messages.ts';

/** Maximum number of peers to remember as having a newer certificate. */
const MAX_AHEAD = 8;

type CertifiedMessage = Extract<VotesMessage, { readonly kind: 'certified' }>;

interface Links {
  readonly state: (model: string) => ModelState;
  /** Runs a task in the background. */
  readonly task: (what: string, run: () => Promise<void>) => void;
  readonly accept: (certificate: Certificate) => MessageOutcome;
}

/** Fetches certificates that are too large for gossip from the peers that have announced them. */
export class NewerCertificates {
  readonly #options: CertifierOptions;
  readonly #links: Links;

  constructor(options: CertifierOptions, links: Links) {
    this.#options = options;
    this.#links = links;
  }

  /** A peer has a certificate. It is fetched at the next tick, if we have not made it ourselves until then. */
  onAnnouncement({ network, model, age, version }: CertifiedMessage, author: string): MessageOutcome {
    if (this.#options.rules(model) === undefined || network !== this.#options.network) return 'ignored';
    const state = this.#links.state(model);
    const { latest, ahead } = state;
    if (latest?.age === age && latest.version === version) state.announcedAt = this.#options.clock.now();
    if (age <= (latest?.age ?? 0) || ahead.size >= MAX_AHEAD) return 'ignored';
    ahead.set(author, age);
    return 'taken';
  }

  /** Fetches the newest certificate of a model, if a peer has a newer one than ours. */
  fetch(state: ModelState): void {
    const { fetch, onForged } = this.#options;
    for (const [peer, age] of state.ahead) if (age <= (state.latest?.age ?? 0)) state.ahead.delete(peer);
    const [peer] = state.ahead.keys();
    if (peer === undefined || fetch === undefined || state.isFetching) return;
    state.isFetching = true;
    this.#links.task(`get the newest certificate of model ${state.model} from ${peer}`, async () => {
      try {
        const certificate = await fetch(peer, state.model);
        if (certificate?.model !== state.model) return;
        if (this.#links.accept(certificate) === 'forged') onForged?.(peer);
      } finally {
        state.ahead.delete(peer);
        state.isFetching = false;
      }
    });
  }
}
