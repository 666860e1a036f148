/** A violation of the protocol, which an honest peer never commits. */
export type Misbehaviour = 'malformed' | 'wrong-bytes' | 'oversize';
/** How a request to a peer ended. */
export type FetchOutcome = 'ok' | 'refused' | 'timeout' | Misbehaviour;

/** Whether a request failed because the reply was too large. Errors of the overlay have a `kind`. */
export const isOversize = (error: unknown): boolean =>
  error instanceof Error && 'kind' in error && error.kind === 'too-large';
