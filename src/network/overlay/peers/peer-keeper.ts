import type { Logger } from 'pino';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import type { Member } from '../../membership/index.ts';
import {
  type DialState,
  neighbourGroups,
  planDials,
  rankNeighbours,
  redialDelayMs,
  SECOND_DIALER_DELAY_MS,
} from './choose-neighbours.ts';

export interface PeerKeeperOptions {
  readonly self: string;
  /** Members whose membership has not ended. */
  readonly members: () => readonly Member[];
  /** Peers that are connected and have said hello. */
  readonly connected: () => ReadonlySet<string>;
  /** Dials the member and says hello; rejects when either fails. */
  readonly dial: (member: Member) => Promise<void>;
  /** All members are neighbours, however many they are. */
  readonly isFullMesh?: boolean;
  readonly log: Logger;
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
  readonly random: () => number;
}

/** After this many failures in a row, the failure is logged at level info, once. */
const FAILURES_TO_REPORT = 5;

/**
 * When this many dials in a row have failed, whichever members they went to, this peer has no network or the others are not up yet. Then there is
 * a pause between rounds of dials.
 */
const FAILURES_TO_PAUSE = 32;
const PAUSE_MS = 5000;

/**
 * Keeps this peer connected to its neighbours: dials them again and again, with backoff. Host names are resolved at every dial, because a pod
 * comes back with another IP address.
 *
 * Guarantee: every neighbour that has an address, is not connected and not in backoff is being dialed.
 * Caveat: a dial has succeeded only after the hello. A peer that is refused sees an open connection for a moment.
 */
export class PeerKeeper {
  readonly #options: PeerKeeperOptions;
  readonly #states = new Map<string, DialState & { readonly failures: number }>();
  /** The last ranking and its input. Hashing thousands of members each time would take a whole core. */
  #ranking: { readonly others: readonly Member[]; readonly ranked: readonly (readonly Member[])[] } = {
    others: [],
    ranked: [],
  };
  /** Failed dials to any member since the last success. */
  #consecutiveFailures = 0;
  #pausedUntil = 0;
  #timer: NodeJS.Timeout | undefined;
  #running = false;

  constructor(options: PeerKeeperOptions) {
    this.#options = options;
  }

  start(): void {
    this.#running = true;
    this.#reconcile();
  }

  stop(): void {
    this.#running = false;
    clearTimeout(this.#timer);
    this.#consecutiveFailures = 0;
    this.#pausedUntil = 0;
    this.#states.clear();
  }

  /** Dial all members again: with the new charter they may accept us. */
  charterChanged(): void {
    this.#consecutiveFailures = 0;
    this.#pausedUntil = 0;
    for (const [peer, state] of this.#states) if (!state.dialing) this.#states.delete(peer);
    const waits = this.#dialsSecond();
    const notBefore = this.#options.now() + SECOND_DIALER_DELAY_MS;
    for (const { peerId } of this.#options.members()) {
      if (!this.#states.has(peerId) && waits(peerId))
        this.#states.set(peerId, { notBefore, dialing: false, failures: 0 });
    }
    this.#reconcile();
  }

  /** A peer was connected or lost. */
  peersChanged(): void {
    this.#reconcile();
  }

  /** The last connection to a peer is closed. */
  lost(peer: string): void {
    if (this.#states.get(peer)?.dialing) return;
    const { now, random } = this.#options;
    const extra = this.#dialsSecond()(peer) ? SECOND_DIALER_DELAY_MS : 0;
    this.#states.set(peer, { notBefore: now() + extra + redialDelayMs(0, random), dialing: false, failures: 0 });
    this.#reconcile();
  }

  /** Of two peers that can dial each other, the one with the greater peer id waits. A peer that cannot be dialed never waits. */
  #dialsSecond(): (peer: string) => boolean {
    const { self, members } = this.#options;
    const canBeDialed = members().some((m) => m.peerId === self && m.addresses.length > 0);
    return (peer) => canBeDialed && self > peer;
  }

  #reconcile(): void {
    if (!this.#running) return;
    clearTimeout(this.#timer);
    const { self, members, connected } = this.#options;
    const all = members();
    // All members would refuse this peer if it is not one itself.
    if (!all.some((m) => m.peerId === self)) return;
    const others = all.filter((m) => m.peerId !== self);
    const now = this.#options.now();
    if (now < this.#pausedUntil) {
      this.#timer = setTimeout(() => this.#reconcile(), Math.max(10, this.#pausedUntil - now));
      return;
    }
    const peers = connected();
    const plans = this.#rank(others).map((group) =>
      planDials(group, this.#states, peers, now, this.#options.isFullMesh),
    );
    for (const member of plans.flatMap(({ dial }) => dial)) void this.#dial(member);
    const due = plans.flatMap(({ nextPlanAt }) => nextPlanAt ?? []);
    if (due.length > 0) {
      this.#timer = setTimeout(() => this.#reconcile(), Math.max(10, Math.min(...due) - now));
    }
  }

  #rank(others: readonly Member[]): readonly (readonly Member[])[] {
    const last = this.#ranking;
    const isSame = last.others.length === others.length && others.every((member, at) => member === last.others[at]);
    if (!isSame)
      this.#ranking = { others, ranked: neighbourGroups(others).map((one) => rankNeighbours(this.#options.self, one)) };
    return this.#ranking.ranked;
  }

  async #dial(member: Member): Promise<void> {
    const { dial, log, now, random } = this.#options;
    const failures = this.#states.get(member.peerId)?.failures ?? 0;
    this.#states.set(member.peerId, { notBefore: 0, dialing: true, failures });
    try {
      await dial(member);
      this.#consecutiveFailures = 0;
      this.#states.set(member.peerId, { notBefore: now() + redialDelayMs(0, random), dialing: false, failures: 0 });
    } catch (error) {
      this.#consecutiveFailures += 1;
      if (this.#consecutiveFailures >= FAILURES_TO_PAUSE) this.#pausedUntil = now() + PAUSE_MS;
      const wait = redialDelayMs(failures, random);
      const about = {
        peer: member.peerId,
        name: member.name,
        addresses: member.addresses,
        reason: shortErrorMessage(error),
      };
      if (failures + 1 === FAILURES_TO_REPORT) log.info(about, 'cannot connect to a member, will keep trying');
      else log.debug({ ...about, waitMs: Math.round(wait) }, 'could not connect to a member, trying again');
      this.#states.set(member.peerId, { notBefore: now() + wait, dialing: false, failures: failures + 1 });
    }
    this.#reconcile();
  }
}
