import type { Logger } from 'pino';
import { dropOldest } from '../../lib/base/index.ts';
import { accusationId } from '../../network/audit/index.ts';
import { bytesOrThrow, type FetchSource, fetchFromPeer, type WantedById } from '../../network/chunks/index.ts';
import { type ConvictionReport, RequestError } from '../../network/overlay/index.ts';
import type { ReputationBook } from '../../network/trust/index.ts';
import type { Accusations, Judgement } from './accusations.ts';
import { CheckBudget, type Outcome } from './check-budget.ts';

/** Announcements that are kept of one sender. */
const MAX_OFFERS = 16;
const MAX_SENDERS = 2048;
/** After this time a check counts as undecided. */
const CHECK_MS = 5 * 60_000;
/** All clients of the HTTP port share the budget of one sender. */
const CLIENTS = 'http';

export interface AccusationInboxOptions {
  readonly accusations: Pick<Accusations, 'memberOf' | 'against' | 'judge'>;
  /** Whether a peer is another validator, or a seat of another owner. */
  readonly isValidator: (peer: string) => boolean;
  /** Size of the largest accusation that could be true; 0 while none of this kind can be checked for the model. */
  readonly maxBytes: (announced: ConvictionReport) => number;
  readonly sourceOf: (announced: ConvictionReport) => FetchSource<WantedById>;
  readonly reputation: Pick<ReputationBook, 'interaction' | 'isConvicted'>;
  readonly monotonic: () => number;
  readonly log: Logger;
}

type Offer = ConvictionReport & { readonly sender: string };

/** Fetches the accusations that members announce, and has them checked: one at a time, and within a budget. */
export class AccusationInbox {
  readonly #options: AccusationInboxOptions;
  readonly #budget = new CheckBudget();
  /** By sender, then by the accused stake key. */
  readonly #offers = new Map<string, Map<string, Offer>>();
  #isChecking = false;

  constructor(options: AccusationInboxOptions) {
    this.#options = options;
  }

  onReport(sender: string, announced: readonly ConvictionReport[]): void {
    if (announced.length === 0) return;
    const offers = this.#offers.get(sender) ?? new Map<string, Offer>();
    for (const one of announced) {
      offers.delete(one.stakeKey);
      if (this.#isWanted({ ...one, sender })) offers.set(one.stakeKey, { ...one, sender });
    }
    dropOldest(offers, MAX_OFFERS);
    if (offers.size === 0) this.#offers.delete(sender);
    else this.#offers.set(sender, offers);
    dropOldest(this.#offers, MAX_SENDERS);
  }

  /** Fetches and checks the next accusation, if the budget allows one. */
  async checkNext(signal: AbortSignal): Promise<void> {
    const { monotonic, reputation, sourceOf } = this.#options;
    const offers = [...this.#offers.values()].flatMap((ofSender) => [...ofSender.values()]);
    const offer = this.#budget.choose(
      offers.filter((one) => this.#isWanted(one)),
      monotonic(),
    );
    if (offer === undefined || this.#isChecking) return;
    const { sender, id } = offer;
    const begun = monotonic();
    let checkMs = 0;
    let outcome: Outcome = 'failed';
    this.#isChecking = true;
    try {
      const fetched = await fetchFromPeer(sourceOf(offer), sender, { id, idOf: accusationId }, { signal });
      const arrived = monotonic();
      outcome =
        fetched.kind === 'wrong-bytes' ? 'refuted' : (await this.#judge(bytesOrThrow(fetched), signal, offer)).finding;
      checkMs = monotonic() - arrived;
      if (outcome === 'refuted') reputation.interaction(sender, 'wrong-bytes');
      this.#options.log[outcome === 'refuted' ? 'warn' : 'debug'](
        { peer: sender, id, outcome },
        'checked an accusation',
      );
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof RequestError)) throw error;
      if (error.code === 'busy') outcome = 'answered';
    } finally {
      this.#isChecking = false;
      this.#budget.record({ sender, id, outcome, totalMs: monotonic() - begun, checkMs }, monotonic());
    }
  }

  /** Milliseconds until a client may submit an accusation; 0 if it may now. */
  clientWaitMs(): number {
    return Math.max(this.#isChecking ? 1000 : 0, this.#budget.waitMs({ sender: CLIENTS }, this.#options.monotonic()));
  }

  /** Checks the accusation of a client; undefined if it has to wait. Clients have no names, so none is banned. */
  async submit(bytes: Uint8Array, signal: AbortSignal): Promise<Judgement | undefined> {
    if (this.clientWaitMs() > 0) return undefined;
    const { monotonic } = this.#options;
    const begun = monotonic();
    this.#isChecking = true;
    try {
      return await this.#judge(bytes, signal);
    } finally {
      this.#isChecking = false;
      const checkMs = monotonic() - begun;
      this.#budget.record({ sender: CLIENTS, outcome: 'answered', totalMs: checkMs, checkMs }, monotonic());
    }
  }

  /** A check that fails, for example because its worker has stopped, says nothing about the accusation. */
  async #judge(bytes: Uint8Array, stop: AbortSignal, announced?: Offer): Promise<Judgement> {
    const signal = AbortSignal.any([stop, AbortSignal.timeout(CHECK_MS)]);
    try {
      return await this.#options.accusations.judge(bytes, signal, announced);
    } catch (error) {
      if (!stop.aborted) this.#options.log.warn({ err: error }, 'could not check an accusation');
      return { finding: 'undecided', why: 'The check has failed; see the log of the validator.' };
    }
  }

  /** One proof against a key is enough. */
  #isWanted(offer: Offer): boolean {
    const { accusations, isValidator, reputation, maxBytes } = this.#options;
    const member = accusations.memberOf(offer);
    if (member === undefined || accusations.against(member) !== undefined) return false;
    if (offer.bytes === 0 || offer.bytes > maxBytes(offer)) return false;
    return isValidator(offer.sender) && !reputation.isConvicted(offer.sender);
  }
}
