import { z } from 'zod';
import { dropOldest } from '../../../lib/base/index.ts';
import { clamp, convicted, NEUTRAL, type Reputation, scoreOf } from './reputation.ts';

export type Interaction = 'ok' | 'malformed' | 'timeout' | 'refused' | 'oversize' | 'wrong-bytes';

/**
 * The value of each event (0 bad, 1 good), and how far it moves the component towards that value. Refusals are allowed and timeouts may be the fault of
 * the network, so both count little. Wrong or malformed bytes are always the fault of the peer: three of them ruin a good reputation.
 */
const INTERACTIONS: Readonly<Record<Interaction, { readonly value: number; readonly step: number }>> = {
  ok: { value: 1, step: 0.02 },
  refused: { value: 0.4, step: 0.01 },
  timeout: { value: 0.2, step: 0.05 },
  oversize: { value: 0, step: 0.3 },
  malformed: { value: 0, step: 0.3 },
  'wrong-bytes': { value: 0, step: 0.5 },
};
const CHALLENGE_PASSED = { value: 1, step: 0.1 };
const CHALLENGE_FAILED = { value: 0, step: 0.4 };
/** How far a failed spot check moves the factor of `interactions` towards 0, and a passed one towards 1. */
const SPOT_CHECK_STEP = 0.3;
const MERGE_STEP = 0.05;
/** A merged model that raises our loss by this share counts as 0, one that does not raise it as 1. */
const MERGE_SCALE = 0.5;
/** Without events, half of the distance to neutral is lost in six hours. */
const HALF_LIFE_MS = 6 * 60 * 60 * 1000;
/** A peer is well known after this number of evaluated models. */
export const WELL_KNOWN = 20;
/** Maximum number of peers with a reputation. Those with the oldest last event are dropped first. */
const MAX_PEERS = 10_000;

interface PeerRecord {
  storage: number;
  learning: number;
  interactions: number;
  at: number;
  /** Number of its models that were evaluated, up to {@link WELL_KNOWN}. */
  judged: number;
}

const unit = z.number().min(0).max(1);
const snapshotSchema = z.strictObject({
  v: z.literal(1),
  peers: z
    .record(
      z.string().max(128),
      z.strictObject({ storage: unit, learning: unit, interactions: unit, ageMs: z.number().nonnegative() }),
    )
    .refine((peers) => Object.keys(peers).length <= MAX_PEERS, 'too many peers'),
});

/**
 * This validator's peer scores: moving averages of the events that it observed. Evidence against a peer is stronger: it does not
 * decay, see {@link ReputationBook.convict}.
 */
export class ReputationBook {
  readonly #clock: { now(): number };
  readonly #peers = new Map<string, PeerRecord>();
  #convicted: ReadonlySet<string> = new Set();
  #standings: ReadonlyMap<string, number> = new Map();
  /** The share of `interactions` that peers have lost by spot checks, and when that was. */
  readonly #withheld = new Map<string, { readonly share: number; readonly at: number }>();

  /** @param clock monotonic milliseconds */
  constructor(clock: { now(): number }) {
    this.#clock = clock;
  }

  challengePassed(peer: string): void {
    this.#move(peer, 'storage', CHALLENGE_PASSED);
  }

  challengeFailed(peer: string): void {
    this.#move(peer, 'storage', CHALLENGE_FAILED);
  }

  /** A model of a peer was merged. @param gain share by which our loss fell, negative when it rose; NaN counts as worst */
  mergeEffect(peer: string, gain: number): void {
    this.#move(peer, 'learning', { value: clamp(1 + gain / MERGE_SCALE), step: MERGE_STEP });
    const parts = this.#peers.get(peer);
    if (parts !== undefined) parts.judged = Math.min(WELL_KNOWN, parts.judged + 1);
  }

  /** The owner of a peer has trained in a common round. @param trust the verdict of all owners, 0..1 */
  trusted(peer: string, trust: number): void {
    this.#move(peer, 'learning', { value: trust, step: MERGE_STEP });
  }

  interaction(peer: string, what: Interaction): void {
    this.#move(peer, 'interactions', INTERACTIONS[what]);
  }

  /** Sets the peers with evidence against them. Their `interactions` are 0 as long as they are in this set, and so is their score. */
  convict(peers: ReadonlySet<string>): void {
    this.#convicted = peers;
  }

  /** Sets what failed audits leave of each peer's `learning`, 0..1. It is a factor, since good merges would soon undo a step of the average. */
  audited(standings: ReadonlyMap<string, number>): void {
    this.#standings = standings;
  }

  /** Notes whether a peer gave a receipt that it owed, or the right result of a stage. Such checks are rare, so they set a factor, which other answers do not undo. */
  spotCheck(peer: string, isPassed: boolean): void {
    const share = this.#withheldBy(peer) * (1 - SPOT_CHECK_STEP) + (isPassed ? 0 : SPOT_CHECK_STEP);
    if (share > 0) this.#withheld.set(peer, { share, at: this.#clock.now() });
    dropOldest(this.#withheld, MAX_PEERS);
  }

  isConvicted(peer: string): boolean {
    return this.#convicted.has(peer);
  }

  /** How many models of a peer were evaluated, up to {@link WELL_KNOWN}. */
  judged(peer: string): number {
    return this.#peers.get(peer)?.judged ?? 0;
  }

  /** Whether anything was learned about a peer. */
  knows(peer: string): boolean {
    return this.#peers.has(peer) || this.#convicted.has(peer) || this.#standings.has(peer);
  }

  /** The current reputation of a peer; neutral for an unknown one. */
  of(peer: string): Reputation {
    const { storage, learning: merged, interactions: answered } = this.#now(peer);
    const interactions = answered * (1 - this.#withheldBy(peer));
    const learning = merged * (this.#standings.get(peer) ?? 1);
    if (this.#convicted.has(peer)) return convicted({ storage, learning, interactions });
    return { score: scoreOf({ storage, learning, interactions }), storage, learning, interactions };
  }

  /** The largest difference between a stored part of a reputation here and in another book, 0..1. */
  distanceTo(other: ReputationBook): number {
    const differences = [...this.#peers.keys()].flatMap((peer) => {
      const [ours, theirs] = [this.#now(peer), other.#now(peer)];
      return (['storage', 'learning', 'interactions'] as const).map((part) => Math.abs(ours[part] - theirs[part]));
    });
    return differences.reduce((largest, one) => Math.max(largest, one), 0);
  }

  /** As JSON, to restore it after a restart. */
  toJSON(): unknown {
    const now = this.#clock.now();
    const peers = Object.fromEntries(
      [...this.#peers].map(([peer, { storage, learning, interactions, at }]) => [
        peer,
        { storage, learning, interactions, ageMs: Math.max(0, now - at) },
      ]),
    );
    return { v: 1, peers };
  }

  /** Restores the result of {@link ReputationBook.toJSON}. Throws z.ZodError when the JSON is not valid; use an empty book then. */
  static fromJSON(json: unknown, clock: { now(): number }): ReputationBook {
    const book = new ReputationBook(clock);
    // The file does not say how many models were evaluated: older releases refuse further fields.
    for (const [peer, { ageMs, ...parts }] of Object.entries(snapshotSchema.parse(json).peers))
      book.#peers.set(peer, {
        ...parts,
        at: clock.now() - ageMs,
        judged: parts.learning === NEUTRAL ? 0 : WELL_KNOWN,
      });
    return book;
  }

  #move(
    peer: string,
    part: 'storage' | 'learning' | 'interactions',
    to: { readonly value: number; readonly step: number },
  ): void {
    const parts = this.#now(peer);
    parts[part] = clamp(parts[part] + to.step * (to.value - parts[part]));
    this.#peers.delete(peer); // a Map keeps the order of insertion, so this peer becomes the last
    this.#peers.set(peer, parts);
    dropOldest(this.#peers, MAX_PEERS);
  }

  #withheldBy(peer: string): number {
    const known = this.#withheld.get(peer);
    return known === undefined ? 0 : known.share * 0.5 ** (Math.max(0, this.#clock.now() - known.at) / HALF_LIFE_MS);
  }

  #now(peer: string): PeerRecord {
    const at = this.#clock.now();
    const parts = this.#peers.get(peer);
    if (parts === undefined) return { storage: NEUTRAL, learning: NEUTRAL, interactions: NEUTRAL, at, judged: 0 };
    const kept = 0.5 ** (Math.max(0, at - parts.at) / HALF_LIFE_MS);
    const decay = (value: number): number => NEUTRAL + (value - NEUTRAL) * kept;
    return {
      storage: decay(parts.storage),
      learning: decay(parts.learning),
      interactions: decay(parts.interactions),
      at,
      judged: parts.judged,
    };
  }
}
