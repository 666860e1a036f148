/** Sends requests to peers. The overlay implements it. Rejects when the peer cannot be reached, is late, or sends too much. */
export interface ChunkNetwork {
  request(
    peer: string,
    protocol: string,
    bytes: Uint8Array,
    options: { readonly timeoutMs: number; readonly maxReplyBytes: number; readonly signal?: AbortSignal },
  ): Promise<Uint8Array>;
}

/** A violation of the protocol, which an honest peer never commits. */
export type Misbehaviour = 'malformed' | 'wrong-bytes' | 'oversize';
/** How a request to a peer ended. */
export type FetchOutcome = 'ok' | 'refused' | 'timeout' | Misbehaviour;

/** Whether a request failed because the reply was too large. Errors of the overlay have a `kind`. */
export const isOversize = (error: unknown): boolean =>
  error instanceof Error && 'kind' in error && error.kind === 'too-large';
