import type { PretrainedReason } from '../../api/index.ts';

type Reason = PretrainedReason | 'VolumeFull';

/** A pretrained model cannot be fetched or used. `message` says why and what to do, and never has a token. */
export class PretrainedError extends Error {
  override readonly name = 'PretrainedError';
  readonly reason: Reason;

  constructor(reason: Reason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

/** @param problem the start of a sentence */
export const malformed = (problem: string, cause?: unknown): PretrainedError =>
  new PretrainedError('PretrainedMalformed', `${problem}. Save the model again, or use another revision.`, { cause });
