import { MalformedError } from '../../../lib/codec/index.ts';

/**
 * Why a request failed.
 * - `refused`: the peer refused it; `message` has the reason
 * - `timeout`: there was no complete reply before the deadline, or the caller gave up
 * - `unreachable`: the peer is not a member or has no address, or the connection failed
 * - `too-large`: the request or the reply exceeds its limit
 * - `remote`: the peer failed to handle the request, or its reply was malformed
 */
export type RequestErrorKind = 'refused' | 'timeout' | 'unreachable' | 'too-large' | 'remote';

/** A request to a peer failed; `kind` says why. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly kind: RequestErrorKind;
  readonly peer: string;
  readonly protocol: string;
  /** For `refused`: the code of the peer, such as `busy`. */
  readonly code: string;
  /** The message without protocol and peer. For `refused`, the peer has written it. */
  readonly detail: string;

  constructor(
    kind: RequestErrorKind,
    at: { readonly peer: string; readonly protocol: string; readonly code?: string },
    message: string,
    cause?: unknown,
  ) {
    super(`${at.protocol} to ${at.peer}: ${kind}: ${message}`, cause === undefined ? undefined : { cause });
    this.kind = kind;
    this.detail = message;
    this.peer = at.peer;
    this.protocol = at.protocol;
    this.code = at.code ?? '';
  }
}

/** Thrown by a request handler to refuse a request. The peer gets the code and the message. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly code: string;

  /** @param code for programs, such as `busy`, `not-here` or `not-allowed`; at most 64 characters */
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** The refusal of a malformed request, or any other error unchanged. Otherwise the peer would only hear that the handler has failed. */
export function refusalIfMalformed(error: unknown): unknown {
  return error instanceof MalformedError ? new Refusal('malformed', error.message) : error;
}
