import type { Answer } from '../types.ts';

const ERROR_CODES: Readonly<Record<number, string>> = {
  401: 'invalid_api_key',
  404: 'model_not_found',
  429: 'rate_limit_exceeded',
};

/** Converts an error of a validator to the form of OpenAI's. */
export function errorOf({ status, body }: Answer): { readonly error: object } {
  const {
    error: message,
    param = null,
    code = ERROR_CODES[status] ?? null,
  } = JSON.parse(body) as Readonly<Record<string, unknown>>;
  const type = status >= 500 ? 'server_error' : status === 429 ? 'rate_limit_error' : 'invalid_request_error';
  return { error: { message, type, param, code } };
}
