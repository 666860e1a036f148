import { seedOf } from '../../../lib/base/index.ts';
import type { CertifyingMember } from './certifier-options.ts';
import type { ModelState } from './heights.ts';
import { certificateMessage, type VotesMessage, voteMessage } from './messages.ts';

/** In a larger network, only this many members send a certificate at once. Each copy reaches everybody, so the others would add nothing. */
const ANNOUNCERS = 8;

export interface ResenderOptions {
  readonly self: string;
  readonly members: (model: string) => readonly CertifyingMember[];
  /** Monotonic clock, in milliseconds. */
  readonly clock: { now(): number };
  readonly send: (message: VotesMessage) => void;
  /** See CertifierOptions.isRelay. */
  readonly isRelay: () => boolean;
  /** How often proposals and votes of an uncertified height are sent again. */
  readonly resendMs: number;
  /** How often, in the whole network, the newest certificate is sent again. */
  readonly announceMs: number;
}

/** Sends messages again that peers may have missed: our proposals and votes, and the newest certificate. */
export class Resender {
  readonly #options: ResenderOptions;

  constructor(options: ResenderOptions) {
    this.#options = options;
  }

  /** Call it about once a second for each model. */
  check(state: ModelState): void {
    const { clock, resendMs, send } = this.#options;
    const now = clock.now();
    for (const height of state.heights.values()) {
      if (now - height.sentAt < resendMs) continue;
      height.sentAt = now;
      if (typeof height.own === 'object') send({ v: 1, kind: 'proposal', proposal: height.own });
      if (typeof height.vote === 'object') send(voteMessage(height.vote));
    }
    this.#announce(state);
  }

  /** A peer works on a height that is certified already: send the certificate, unless it was sent just now. */
  catchUp(state: ModelState): void {
    const { clock, resendMs, isRelay } = this.#options;
    const now = clock.now();
    if (now - state.announcedAt < resendMs) return;
    if (state.askedAt === undefined || state.askedAt < state.announcedAt) state.askedAt = now;
    // If nobody has answered the last two requests, this validator may be the only one with the certificate.
    const isOverdue = now - state.askedAt >= 2 * resendMs;
    const isInTurn = this.#isAnnouncer(state, Math.floor(now / resendMs) * ANNOUNCERS);
    if (isRelay() || isInTurn || isOverdue) this.#sendLatest(state);
  }

  /** There is a new certificate. @param isOwn whether it was built here */
  certified(state: ModelState, isOwn: boolean): void {
    const isChosen = isOwn && this.#isAnnouncer(state, seedOf(state.latest?.version ?? ''));
    if (isChosen || this.#options.isRelay()) this.#sendLatest(state);
  }

  /** Whether this validator is among the {@link ANNOUNCERS} members that a whole number from 0 on chooses. */
  #isAnnouncer({ model }: ModelState, choice: number): boolean {
    const members = this.#options.members(model);
    const at = members.findIndex(({ peerId }) => peerId === this.#options.self);
    return members.length <= ANNOUNCERS || (at !== -1 && (at + choice) % members.length < ANNOUNCERS);
  }

  /** Members take turns, so that the network sees about one certificate every `announceMs`. A relay does not wait for its turn. */
  #announce(state: ModelState): void {
    const { self, members, clock, announceMs, isRelay } = this.#options;
    if (isRelay() && clock.now() - state.sentAt >= announceMs) this.#sendLatest(state);
    const peers = members(state.model)
      .map(({ peerId }) => peerId)
      .sort();
    const now = clock.now();
    const turn = Math.floor(now / announceMs);
    if (peers.length === 0 || peers[turn % peers.length] !== self) return;
    if (now - state.announcedAt >= announceMs) this.#sendLatest(state);
  }

  #sendLatest(state: ModelState): void {
    if (state.latest === undefined) return;
    state.announcedAt = this.#options.clock.now();
    state.sentAt = state.announcedAt;
    this.#options.send(certificateMessage(state.latest));
  }
}
