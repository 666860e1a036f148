import { type Dispatcher, EnvHttpProxyAgent, interceptors, request } from 'undici';
import { isOnHosts } from '../../base/index.ts';
import type { FetchLike } from '../../data/index.ts';

const MAX_REDIRECTS = 10;

export type Environment = Readonly<Record<string, string | undefined>>;

/** Downloads of data files. */
export interface FileFetcher {
  readonly fetch: FetchLike;
  close(): Promise<void>;
}

/**
 * Fetches files as servers store them, through the proxy that `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` name (also in lower
 * case). User name and password of an address are sent as basic authentication.
 * @param hosts see {@link withRedirects}
 */
export function fileFetcher(env: Environment = {}, hosts?: readonly string[]): FileFetcher {
  let agent: EnvHttpProxyAgent | undefined;
  return {
    async fetch(address, { signal }) {
      // Only now, so that a proxy that cannot be used does not stop models that download nothing.
      agent ??= agentFor(env);
      const dispatcher = withRedirects(agent, hosts);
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
    close: async () => agent?.destroy(),
  };
}

/** A download for a job has led to a host that the policy does not allow. */
export class HostRefusedError extends Error {
  override readonly name = 'HostRefusedError';
}

/**
 * Follows redirects, and removes `authorization` when one leads to another origin.
 * @param hosts if given, no request goes to any other host. It fails with HostRefusedError
 */
export function withRedirects(agent: Dispatcher, hosts: readonly string[] | undefined): Dispatcher {
  const redirect = interceptors.redirect({ maxRedirections: MAX_REDIRECTS });
  if (hosts === undefined) return agent.compose(redirect);
  const guard: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
    const origin = String(options.origin);
    if (isOnHosts(origin, hosts)) return dispatch(options, handler);
    const host = URL.parse(origin)?.host.slice(0, 100);
    const error = new HostRefusedError(`it leads to ${host}, which is not in accepts.hosts of the network`);
    // There is no controller before a request has started.
    handler.onResponseError?.(undefined as unknown as Dispatcher.DispatchController, error);
    return false;
  };
  // The first is the innermost, so it sees every hop.
  return agent.compose(guard, redirect);
}

/** Connects through the proxy that the environment names. @throws Error if a proxy's address cannot be used */
export function agentFor(env: Environment): EnvHttpProxyAgent {
  const of = (name: string): string => env[name.toLowerCase()] ?? env[name] ?? '';
  // As for curl and kubectl, `host:port` is an HTTP proxy.
  const urlOf = (address: string): string =>
    address === '' || address.includes('://') ? address : `http://${address}`;
  try {
    return new EnvHttpProxyAgent({
      // Node's HTTP/2 can allocate memory without end when it resets a stream (nodejs/node#52952).
      allowH2: false,
      httpProxy: urlOf(of('HTTP_PROXY')),
      httpsProxy: urlOf(of('HTTPS_PROXY')),
      noProxy: of('NO_PROXY'),
    });
  } catch {
    // The error would show the address, which may hold a password.
    throw new Error('HTTP_PROXY or HTTPS_PROXY is not the address of a proxy, such as http://host:port');
  }
}

const basic = (username: string, password: string): string =>
  `Basic ${Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64')}`;
