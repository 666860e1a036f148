/** Converts errors to Status objects for clients. */
import { StatusError } from '../status-error.ts';

export const unauthorized = (): StatusError => new StatusError(401, 'Unauthorized', 'Unauthorized');

/** Reasons for errors of the HTTP library, by status code. */
const REASONS: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
};

/** Converts an error to a Status. Unexpected errors become InternalError with their message only. */
export function toStatusError(error: unknown): StatusError {
  if (error instanceof StatusError) return error;
  const { message, statusCode } = error as { readonly message?: string; readonly statusCode?: number };
  const reason = REASONS[statusCode ?? 500];
  return reason === undefined
    ? new StatusError(500, 'InternalError', `Internal error occurred: ${message ?? String(error)}`)
    : new StatusError(statusCode ?? 500, reason, message ?? reason);
}
