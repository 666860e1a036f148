import { REASONS } from '../../../api/index.ts';
import { errorMessage } from '../../../lib/base/index.ts';
import type { ProblemReport } from '../../../network/overlay/index.ts';

/** The least time that a learner must run after a crash. */
const MIN_PROOF_MS = 10_000;
/** A learner that has run for longer was not in a crash loop. */
const MAX_LOOP_MS = 300_000;

/** Keeps a crash as a problem until a learner has run twice as long as the one that crashed, so a crash loop never looks healthy. */
export class Crashes {
  readonly #monotonic: () => number;
  #startedAt: number | undefined;
  #proofMs = 0;
  #problem: ProblemReport | undefined;

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  get problem(): ProblemReport | undefined {
    return this.#problem;
  }

  /** A learner begins to train. */
  started(): void {
    this.#startedAt = this.#monotonic();
  }

  /** @param isPrivate whether the error must stay in the log, since it may describe own rows */
  crashed(error: unknown, isPrivate: boolean): void {
    const ranMs = this.#ranMs();
    this.#startedAt = undefined;
    this.#proofMs = Math.max(this.#proofMs, MIN_PROOF_MS + (ranMs > MAX_LOOP_MS ? 0 : 2 * ranMs));
    const cause = isPrivate ? '' : ` Cause: ${errorMessage(error).slice(0, 350)}`;
    this.#problem = {
      reason: REASONS.TrainerCrashed,
      message: `Training has crashed, and starts again from the last checkpoint. See murmur logs.${cause}`,
    };
  }

  /** The learner has just answered. */
  survived(): void {
    if (this.#ranMs() < this.#proofMs) return;
    this.#problem = undefined;
    this.#proofMs = 0;
  }

  #ranMs(): number {
    return this.#startedAt === undefined ? 0 : this.#monotonic() - this.#startedAt;
  }
}
