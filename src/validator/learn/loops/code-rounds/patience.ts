import type { ModelReport } from '../../../../network/overlay/index.ts';

/** How long a validator without a working pod is waited for, unless `code.timeoutSeconds` is shorter. */
const ABSENT_MS = 120_000;
/** A round and its evaluations may take this many times `code.timeoutSeconds`. */
const TIMEOUTS_PER_ROUND = 2;

export type RoundReport = Pick<ModelReport, 'age' | 'rounds' | 'problem'>;

export interface PatienceOptions {
  /** The other trainers. */
  readonly others: () => readonly string[];
  /** Whether the rest could certify a version without these trainers. */
  readonly canDoWithout: (missing: readonly string[]) => boolean;
  /** What a trainer has lately reported of the present spec. */
  readonly reportOf: (peer: string) => RoundReport | undefined;
  /** The age from which the rounds of the run count. */
  readonly firstAge: () => number;
  /** `code.timeoutSeconds`, in milliseconds. */
  readonly timeoutMs: number;
  readonly monotonic: () => number;
}

/**
 * Decides how long to wait for another validator. One whose pod trains is waited for. One without a working pod is waited for once, and
 * then left out until it is back. If so many are missing that the rest could certify nothing, it waits for good.
 */
export class Patience {
  readonly #options: PatienceOptions;
  /** Since when a peer has owed its weights without being seen to train. */
  readonly #idleSince = new Map<string, number>();
  /** Peers that have seemed to train for too long. */
  readonly #overdue = new Set<string>();

  constructor(options: PatienceOptions) {
    this.#options = options;
  }

  /** A peer has sent weights in time. */
  delivered(peer: string): void {
    this.#idleSince.delete(peer);
    this.#overdue.delete(peer);
  }

  isWorking(peer: string): boolean {
    return this.#reportIfWorking(peer) !== undefined;
  }

  /** Whether to go on waiting for a peer's weights of this age. @param since when the wait began */
  awaits(peer: string, age: number, since: number): boolean {
    const { monotonic, timeoutMs, others, canDoWithout } = this.#options;
    const report = this.#reportIfWorking(peer);
    if (report !== undefined && (report.age > age || this.#lastAgeOf(report) < age)) return false;
    if (report !== undefined && report.age < age) {
      this.#idleSince.delete(peer);
      return this.#isInTime(peer, since);
    }
    const idleSince = this.#idleSince.get(peer) ?? monotonic();
    this.#idleSince.set(peer, idleSince);
    if (monotonic() - idleSince < Math.min(ABSENT_MS, timeoutMs)) return true;
    const missing = others().filter((other) => !this.isWorking(other));
    return report === undefined && !canDoWithout(missing);
  }

  /** Whether a peer has further rounds to train. @param sentAge that of its newest weights here */
  hasRoundsLeft(peer: string, sentAge: number, since: number): boolean {
    const report = this.#reportIfWorking(peer);
    if (report === undefined || Math.max(report.age, sentAge) >= this.#lastAgeOf(report)) return false;
    return this.#isInTime(peer, since);
  }

  #isInTime(peer: string, since: number): boolean {
    const { monotonic, timeoutMs } = this.#options;
    if (monotonic() - since >= TIMEOUTS_PER_ROUND * timeoutMs) this.#overdue.add(peer);
    return !this.#overdue.has(peer);
  }

  #lastAgeOf({ rounds = Number.POSITIVE_INFINITY }: RoundReport): number {
    return this.#options.firstAge() + rounds;
  }

  #reportIfWorking(peer: string): RoundReport | undefined {
    const report = this.#options.reportOf(peer);
    return report?.problem === undefined ? report : undefined;
  }
}
