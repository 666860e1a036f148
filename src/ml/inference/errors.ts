/** There is no room for this request now. `message` says what to do. */
export class OverloadedError extends Error {
  override readonly name = 'OverloadedError';
}

/** A base cannot be loaded on this validator until something is changed. `reason` and `message` are for the Model's status. */
export class BaseUnusableError extends Error {
  override readonly name = 'BaseUnusableError';
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The inference worker cannot answer now: it has stopped, its queue is full, or the weights were evicted. A later attempt may succeed. */
export class InferenceUnavailableError extends Error {
  override readonly name = 'InferenceUnavailableError';
}

/** Loading the weights would exceed the memory limit. `message` says what to do. */
export class NoMemoryError extends InferenceUnavailableError {}
