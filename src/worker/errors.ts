/** When thrown, the worker cannot go on until somebody does what `fix` says. Both texts are safe to print. */
export class WorkerError extends Error {
  override readonly name: string = 'WorkerError';
  readonly fix: string;

  constructor(message: string, fix: string) {
    super(message);
    this.fix = fix;
  }
}

/** When thrown, a task or a setup was refused or has failed. The worker ends only if that keeps happening. */
export class TaskError extends WorkerError {
  override readonly name = 'TaskError';
}

/** When thrown, an enlisted worker has no more work, usually because training has ended. */
export class OfferClosedError extends WorkerError {
  override readonly name = 'OfferClosedError';
}

export const TELL_OWNER = "Send this message to the Model's owner.";
export const LEAVE = 'To get the deposit back, run murmur worker leave.';

/** Bytes as a value for --memory or --disk, rounded up. */
export const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)}Mi`;
