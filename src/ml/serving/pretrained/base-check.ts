import { REASONS } from '../../../api/index.ts';
import { backoffMs, type Clock, errorMessage, type Log } from '../../../lib/base/index.ts';
import type { ProblemReport } from '../../../network/overlay/index.ts';
import { type BaseInfo, BaseUnusableError, OverloadedError, type PretrainedPredictor } from '../../inference/index.ts';

const BACKOFF_MS = 5_000;
const MAX_BACKOFF_MS = 300_000;

/** Loads a base once without a request, so that the Model's status tells if it cannot be loaded. After a failure it tries again. */
export class BaseCheck {
  readonly #predictor: () => PretrainedPredictor;
  readonly #clock: Clock;
  readonly #log: Log;
  #problem: ProblemReport | undefined;
  #info: BaseInfo | undefined;
  #hasPassed = false;
  #failures = 0;
  /** Infinite while it runs, and after a success. */
  #dueAt = Number.NEGATIVE_INFINITY;

  /** @param predictor creates one for the check, which unloads it afterwards */
  constructor(predictor: () => PretrainedPredictor, clock: Clock, log: Log) {
    this.#predictor = predictor;
    this.#clock = clock;
    this.#log = log;
  }

  get problem(): ProblemReport | undefined {
    return this.#problem;
  }

  /** Undefined until the base was loaded once. */
  get info(): BaseInfo | undefined {
    return this.#info;
  }

  /** Whether the base was ever loaded. */
  get hasPassed(): boolean {
    return this.#hasPassed;
  }

  /** Checks again soon, since a request has failed. */
  doubt(): void {
    if (this.#info === undefined) return;
    this.#info = undefined;
    this.#dueAt = Number.NEGATIVE_INFINITY;
  }

  /** Never rejects. */
  async runIfDue(): Promise<void> {
    if (this.#clock.monotonic() < this.#dueAt) return;
    this.#dueAt = Number.POSITIVE_INFINITY;
    const predictor = this.#predictor();
    try {
      this.#info = await predictor.load();
      this.#problem = undefined;
      this.#failures = 0;
      this.#hasPassed = true;
    } catch (error) {
      const { reason, message } = problemOf(error);
      if (message !== this.#problem?.message) this.#log.warn({ why: message }, 'could not load the pretrained model');
      if (!(error instanceof OverloadedError)) this.#problem = { reason, message };
      this.#dueAt = this.#clock.monotonic() + backoffMs(this.#failures++, BACKOFF_MS, MAX_BACKOFF_MS);
    } finally {
      predictor.unload();
    }
  }
}

function problemOf(error: unknown): ProblemReport {
  if (error instanceof BaseUnusableError) return error;
  return {
    reason: REASONS.PretrainedLoadFailed,
    message: `The pretrained model cannot be loaded. Check the volume and the memory of the validator. Cause: ${errorMessage(error)}`,
  };
}
