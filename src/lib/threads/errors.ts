/**
 * Carries errors from a thread or a child process to its owner. Structured clone alone would lose their class and their fields.
 *
 * The `cause` of an error stays behind: the command line appends causes to its messages, and those of a thread are not written for users.
 * Only the error of a thread that has crashed has a cause, which is what the thread has thrown. See Thread.
 */

/** An error as plain data. */
export interface WireError {
  readonly name: string;
  /** Empty if the error has none. */
  readonly reason: string;
  readonly message: string;
  readonly code?: string;
}

/** The errors that the owner of a thread tells apart. */
export interface ExpectedErrors {
  /**
   * Errors with these names keep their class, message, `reason` and `code`. The constructor of the class is not called, so it must have
   * no other fields. Example: `{ DataError, RangeError }`.
   */
  readonly classes?: Readonly<Record<string, new (...given: never[]) => Error>>;
  /** Translates any other error. If this is absent or returns undefined, the result is a plain Error with the same message. */
  readonly translate?: (error: WireError) => Error | undefined;
}

export function toWire(error: unknown): WireError {
  if (!(error instanceof Error)) return { name: 'Error', reason: '', message: String(error) };
  const { name, message, reason = '', code } = error as Error & { reason?: unknown; code?: unknown };
  return { name, reason: String(reason), message, ...(typeof code === 'string' && { code }) };
}

export function fromWire(wire: WireError, { classes = {}, translate }: ExpectedErrors = {}): Error {
  const { name, reason, message, code } = wire;
  const errorClass = Object.hasOwn(classes, name) ? classes[name] : undefined;
  if (errorClass === undefined) return translate?.(wire) ?? new Error(message);
  // Constructors differ in their parameters, and some add to the message.
  const error: Error = Reflect.construct(Error, [message], errorClass);
  if (error.name !== name) error.name = name;
  return Object.assign(error, reason !== '' && { reason }, code !== undefined && { code });
}
