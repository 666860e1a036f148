import { type Dispatcher, request } from 'undici';
import type { FetchLike } from '../data/index.ts';
import { type Dialer, dispatcherFor, type Environment, type Reach, type TokenFor } from './dispatcher.ts';

/** Downloads of data files. */
export interface FileFetcher {
  readonly fetch: FetchLike;
  close(): Promise<void>;
}

/**
 * Fetches files as servers store them, through the proxy that `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` name (also in lower
 * case). User name and password of an address are sent as basic authentication.
 */
export function fileFetcher(
  env: Environment = {},
  reach: Reach = 'anywhere',
  dialer?: Dialer,
  tokenFor?: TokenFor,
): FileFetcher {
  let dispatcher: Dispatcher | undefined;
  return {
    async fetch(address, { signal }) {
      // Only now, so that a proxy that cannot be used does not stop models that download nothing.
      dispatcher ??= dispatcherFor(env, reach, dialer, tokenFor);
      const url = new URL(address);
      const { username, password } = url;
      url.username = '';
      url.password = '';
      const headers = {
        'accept-encoding': 'gzip',
        'user-agent': 'murmuration',
        ...(username === '' && password === '' ? {} : { authorization: basic(username, password) }),
      };
      const {
        statusCode: status,
        headers: responseHeaders,
        body,
      } = await request(url, { dispatcher, signal, headers });
      const size = Number(responseHeaders['content-length'] ?? Number.NaN);
      return {
        ok: status >= 200 && status < 300,
        status,
        body,
        encoding: String(responseHeaders['content-encoding'] ?? ''),
        size: Number.isSafeInteger(size) ? size : undefined,
      };
    },
    close: async () => dispatcher?.destroy(),
  };
}

const basic = (username: string, password: string): string =>
  `Basic ${Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64')}`;
