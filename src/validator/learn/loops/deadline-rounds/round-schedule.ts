/** Decides which round a validator is in, and when it ends. No member leads, so each decides this from what it has heard. Pure. See ADR 106. */
import { mayLie } from '../../../../ml/learning/index.ts';

/** What the schedule needs to know of the fleet and the time. All times are milliseconds on one monotonic clock. */
export interface RoundFacts {
  /** The other trainers that are connected, and not convicted. */
  readonly peers: readonly string[];
  /** How long the others are waited for, once a quorum has sent. */
  readonly graceMs: number;
  /** How long a quorum is waited for. */
  readonly patienceMs: number;
  readonly now: number;
}

/** The weights that a peer has sent for a round. */
export interface Contribution {
  readonly peer: string;
  readonly message: Uint8Array;
}

/** The rounds that the others have ended without this validator. */
export interface Missed {
  readonly rounds: number;
  /** Those of the last of them. Their mean is where the others go on. */
  readonly contributions: readonly Contribution[];
}

interface Heard {
  readonly round: number;
  readonly at: number;
  /** Undefined once it is taken. */
  message: Uint8Array | undefined;
}

/** A peer can be a round ahead, and a late validator needs the round before the one that is open. */
const KEPT_OF_PEER = 2;
/** Only a lie leads this far. The count then begins again, since a message cannot carry every number. */
const MAX_ROUND = 2 ** 40;

/**
 * Guarantees
 * - Nobody waits for longer than `patienceMs` in a round, and only once for members that have fallen silent.
 * - Beyond a quorum, only those are waited for who have sent in both of the last two rounds. So a few slow members delay nobody.
 * - Members that hear each other come to the same round, whatever their numbers were. Less than a third cannot move that number.
 */
export class RoundSchedule {
  /** The newest messages of each member that takes part, the newest last. */
  readonly #heard = new Map<string, readonly Heard[]>();
  #round = 0;
  #sentAt = 0;

  get round(): number {
    return this.#round;
  }

  /** Each peer has one message in a round, however often it sends. */
  receive(peer: string, round: number, message: Uint8Array, now: number): void {
    const earlier = this.#heard.get(peer) ?? [];
    if (round > MAX_ROUND || earlier.some((one) => one.round === round)) return;
    this.#heard.set(peer, [...earlier, { round, at: now, message }].slice(-KEPT_OF_PEER));
  }

  /** A peer has sent weights without a round, so it gossips. */
  forget(peer: string): void {
    this.#heard.delete(peer);
  }

  /** To be called after training. It moves to the round that is open among the others. @returns undefined if that skips none */
  join(facts: RoundFacts): Missed | undefined {
    const members = this.#members(facts);
    const leading = this.#leadingRound(facts);
    if (this.#isAstray(leading)) this.#round = leading + 1;
    // Nobody waits for a validator that has skipped a round.
    const graceMs = leading > this.#round ? 0 : facts.graceMs;
    const isOver = quorumTime(this.#arrivals(members, leading), members.length + 1) + graceMs <= facts.now;
    // A validator that has just started has not heard the round before.
    const hasEarlier = members.some((peer) => this.#heard.get(peer)?.some(({ round }) => round === leading - 1));
    const ended = isOver || (leading > this.#round && !hasEarlier) ? leading : leading - 1;
    if (ended < this.#round) return undefined;
    const missed = ended + 1 - this.#round;
    this.#round = ended + 1;
    return { rounds: missed, contributions: this.#take(members, ended) };
  }

  /** The own weights of the round are on their way. */
  sent(now: number): void {
    this.#sentAt = now;
  }

  /** The weights of this round that have arrived since the last call. */
  take(facts: RoundFacts): readonly Contribution[] {
    return this.#take(this.#members(facts), this.#round);
  }

  /** When the round ends, unless further weights arrive. It can be in the past. */
  endsAt(facts: RoundFacts): number {
    const members = this.#members(facts);
    if (this.#isAstray(this.#leadingRound(facts))) return facts.now;
    const quorum = quorumTime([this.#sentAt, ...this.#arrivals(members, this.#round)], members.length + 1);
    const isAwaited = (peer: string): boolean => this.#isRegular(peer) && !this.#arrivalOf(peer, this.#round);
    return Math.min(this.#sentAt + facts.patienceMs, members.some(isAwaited) ? quorum + facts.graceMs : quorum);
  }

  /** Begins the next round. If no quorum has come, the missing ones no longer count until they send again. */
  end(facts: RoundFacts): void {
    const members = this.#members(facts);
    const missing = members.filter((peer) => !this.#arrivalOf(peer, this.#round));
    if (members.length + 1 - missing.length < quorumOf(members.length + 1))
      for (const peer of missing) this.#heard.delete(peer);
    for (const peer of this.#heard.keys()) if (!facts.peers.includes(peer)) this.#heard.delete(peer);
    this.#round = this.#round < MAX_ROUND ? this.#round + 1 : 0;
  }

  #members({ peers }: RoundFacts): readonly string[] {
    return peers.filter((peer) => this.#heard.has(peer));
  }

  /** The highest round that an honest member has certainly reached. Peers that gossip count towards the number that may lie. */
  #leadingRound(facts: RoundFacts): number {
    const newest = this.#members(facts).map((peer) => this.#heard.get(peer)?.at(-1)?.round ?? 0);
    const rounds = [this.#round, ...newest].sort((a, b) => b - a);
    return rounds[mayLie(facts.peers.length + 1)] ?? Math.min(...rounds);
  }

  /** Whether this validator has gone on without the others, and too few are with it for them to follow. */
  #isAstray(leadingRound: number): boolean {
    return leadingRound < this.#round - 1;
  }

  /** A member that is late skips a round. */
  #isRegular(peer: string): boolean {
    const [earlier, last] = this.#heard.get(peer) ?? [];
    return earlier?.round === this.#round - 2 && last?.round === this.#round - 1;
  }

  /** The first message that shows that a peer has trained this round. */
  #arrivalOf(peer: string, round: number): Heard | undefined {
    return this.#heard.get(peer)?.find((one) => one.round >= round);
  }

  #arrivals(members: readonly string[], round: number): readonly number[] {
    return members.flatMap((peer) => this.#arrivalOf(peer, round)?.at ?? []);
  }

  #take(members: readonly string[], round: number): readonly Contribution[] {
    return members.flatMap((peer) => {
      const heard = this.#heard.get(peer)?.find((one) => one.round === round);
      const message = heard?.message;
      if (heard === undefined || message === undefined) return [];
      heard.message = undefined;
      return { peer, message };
    });
  }
}

/** Any two groups of this size have an honest member in common. Otherwise two groups could keep overtaking each other. */
const quorumOf = (members: number): number => Math.ceil((members + mayLie(members) + 1) / 2);

/** When a quorum of this many members had sent; infinite if it has not. */
const quorumTime = (arrivals: readonly number[], members: number): number =>
  arrivals.toSorted((a, b) => a - b)[quorumOf(members) - 1] ?? Number.POSITIVE_INFINITY;
