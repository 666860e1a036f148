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
