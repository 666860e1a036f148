import { REASONS } from '../../api/index.ts';
import { backoffMs, errorMessage } from '../../lib/base/index.ts';
import { isVolumeFull } from '../../lib/disk/index.ts';
import { PretrainedError } from '../../ml/pretrained/index.ts';
import { type ProblemReport, reportLimits } from '../../network/overlay/index.ts';
import { NoRoomError } from '../volume/budget.ts';

const second = 1000;
const FIRST_DELAY_MS = 2 * second;
const MAX_DELAY_MS = 60 * second;
/** After these, an attempt reads or downloads the whole model again, so they are repeated less often by this factor. */
const COSTLY: readonly string[] = [REASONS.PretrainedDigestMismatch, REASONS.PretrainedMalformed];
const COSTLY_FACTOR = 30;

export function problemOf(error: unknown): ProblemReport {
  const problem = (reason: string, message: string) => ({ reason, message: message.slice(0, reportLimits.message) });
  if (error instanceof PretrainedError) return problem(error.reason, error.message);
  if (error instanceof NoRoomError || isVolumeFull(error)) {
    const { message } = error;
    return problem(
      REASONS.VolumeFull,
      message.includes('storage.size') ? message : `${message}. Raise spec.storage.size.`,
    );
  }
  return problem(
    REASONS.PretrainedMalformed,
    `The files of the model cannot be stored or read (${errorMessage(error)}). Check the volume of the validator.`,
  );
}

/** The last failure of something that is tried again, with growing pauses. */
export class Retry {
  readonly #monotonic: () => number;
  #failures = 0;
  #dueAt = Number.NEGATIVE_INFINITY;
  problem: ProblemReport | undefined;

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  get isDue(): boolean {
    return this.#monotonic() >= this.#dueAt;
  }

  failed(error: unknown): ProblemReport {
    this.problem = problemOf(error);
    const factor = COSTLY.includes(this.problem.reason) ? COSTLY_FACTOR : 1;
    this.#dueAt = this.#monotonic() + factor * backoffMs(this.#failures++, FIRST_DELAY_MS, MAX_DELAY_MS);
    return this.problem;
  }

  /** Forgets all failures. @param pauseMs time until it is due again */
  reset(pauseMs = 0): void {
    this.problem = undefined;
    this.#failures = 0;
    this.#dueAt = this.#monotonic() + pauseMs;
  }
}
