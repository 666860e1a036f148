/**
 * Data from a peer or a file, or a message about to be sent, is invalid: it is too large, is not DAG-CBOR, or violates the schema. Retrying
 * does not help.
 */
export class MalformedError extends Error {
  override readonly name = 'MalformedError';
  readonly code = 'Malformed';

  constructor(what: string, why: string, options?: ErrorOptions) {
    super(`${what} is malformed: ${why}`, options);
  }
}

/** The result of `decode`, or undefined if it throws a {@link MalformedError}. */
export function unlessMalformed<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}
