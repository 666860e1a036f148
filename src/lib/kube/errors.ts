/**
 * A class for each error of the API server that a caller may want to handle: `catch (error) { if (error instanceof
 * NotFound) ... }`. Every message says what was attempted, on which object, and what the server answered.
 */

/** The fields of `metav1.Status` that are used here. */
export interface StatusBody {
  readonly message?: string | undefined;
  readonly reason?: string | undefined;
  readonly code?: number | undefined;
  readonly details?:
    | {
        readonly uid?: string | undefined;
        readonly retryAfterSeconds?: number | undefined;
        readonly causes?:
          | readonly {
              readonly reason?: string | undefined;
              readonly message?: string | undefined;
              readonly field?: string | undefined;
            }[]
          | undefined;
      }
    | undefined;
}

export interface KubeErrorOptions {
  /** What was attempted, for example `apply Pod default/a`. */
  readonly attempt: string;
  /** HTTP status; 0 when there was no answer. */
  readonly code: number;
  readonly status?: StatusBody | undefined;
  readonly retryAfterMs?: number | undefined;
  readonly cause?: unknown;
}

/** A request to the API server failed. */
export class KubeError extends Error {
  readonly attempt: string;
  readonly code: number;
  /** `metav1.StatusReason`, or the name of the class if the server gave none. */
  readonly reason: string;
  readonly status: StatusBody | undefined;
  /** How long the server asks the client to wait, ms. */
  readonly retryAfterMs: number | undefined;

  constructor(options: KubeErrorOptions, message?: string) {
    const detail = message ?? options.status?.message ?? 'no message';
    super(
      `${options.attempt}: ${options.code === 0 ? '' : `${options.code} `}${options.status?.reason ?? ''}${options.status?.reason === undefined ? '' : ': '}${detail}`,
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.name = new.target.name;
    this.attempt = options.attempt;
    this.code = options.code;
    this.reason = options.status?.reason ?? this.name;
    this.status = options.status;
    this.retryAfterMs = options.retryAfterMs;
  }
}

/** The request is malformed (400). This is a bug in the caller. */
export class BadRequest extends KubeError {}
/** The credentials were refused (401), even after they were read again. */
export class Unauthorized extends KubeError {}
/** RBAC, an admission policy or a terminating namespace forbids the request (403). */
export class Forbidden extends KubeError {}
/** The object or its kind does not exist (404). */
export class NotFound extends KubeError {}
/** The object has changed since it was read, or another field manager owns a field (409). */
export class Conflict extends KubeError {}
/** An object with this name exists already (409). */
export class AlreadyExists extends KubeError {}
/** The resourceVersion or continue token is too old (410). List again. */
export class Gone extends KubeError {}
/**
 * The object is invalid according to its schema, a CEL rule or other validation (422). `status.details.causes` names the
 * fields.
 */
export class Invalid extends KubeError {}
/** The server is still too busy after all retries (429). */
export class TooManyRequests extends KubeError {}
/** An internal error of the server (500, 502...). */
export class InternalError extends KubeError {}
/** The server is still unavailable after all retries (503). */
export class ServiceUnavailable extends KubeError {}
/** The server ran into a timeout (504, or reason Timeout or ServerTimeout). A write may have been done. */
export class ServerTimeout extends KubeError {}
/** There was no response: the connection was refused or reset, or TLS failed. A write may have been done. */
export class ConnectionFailed extends KubeError {}
/** The request was not sent, since its credentials could not be read or a credential plugin failed. */
export class CredentialsUnavailable extends KubeError {}
/** The request's own deadline has passed. A write may have been done. */
export class DeadlineExceeded extends KubeError {}
/**
 * This process does not lead (any more), so it must not write. The message says whether the request was never sent, or was
 * cut off when the lease ran out and may have been done.
 */
export class FencedOff extends KubeError {}
/** The response does not follow the API: it is not JSON, too long, or incomplete. */
export class BadResponse extends KubeError {}

type ErrorClass = new (options: KubeErrorOptions) => KubeError;

const byReason: Readonly<Record<string, ErrorClass>> = {
  BadRequest,
  Unauthorized,
  Forbidden,
  NotFound,
  Conflict,
  AlreadyExists,
  Gone,
  Expired: Gone,
  Invalid,
  TooManyRequests,
  InternalError,
  ServiceUnavailable,
  ServerTimeout,
  Timeout: ServerTimeout,
};

const byCode: Readonly<Record<number, ErrorClass>> = {
  400: BadRequest,
  401: Unauthorized,
  403: Forbidden,
  404: NotFound,
  409: Conflict,
  410: Gone,
  422: Invalid,
  429: TooManyRequests,
  503: ServiceUnavailable,
  504: ServerTimeout,
};

/** The error for a response: by the server's reason, or else by the status code. */
export function errorFor(options: KubeErrorOptions): KubeError {
  const found =
    byReason[options.status?.reason ?? ''] ?? byCode[options.code] ?? (options.code >= 500 ? InternalError : KubeError);
  return new found(options);
}
