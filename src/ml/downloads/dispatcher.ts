import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { buildConnector, type Dispatcher, EnvHttpProxyAgent, interceptors, util } from 'undici';
import { isOnHosts } from '../../lib/base/index.ts';
import { ALLOWED_ADDRESSES, AllowedAddresses, HostRefusedError } from './allowed-addresses.ts';

const MAX_REDIRECTS = 10;

/** Where a download may lead: to any address, to public ones, or to public ones of the hosts in `accepts.hosts`. */
export type Reach = 'anywhere' | 'public' | readonly string[];

export type Environment = Readonly<Record<string, string | undefined>>;

/** DNS and sockets. */
export interface Dialer {
  resolve(name: string): Promise<readonly string[]>;
  /** Connects to one of these IP addresses, without asking DNS again. */
  connector(addresses: readonly string[]): buildConnector.connector;
}

export const systemDialer: Dialer = {
  resolve: async (name) => (await lookup(name, { all: true })).map(({ address }) => address),
  connector(addresses) {
    const found = addresses.map((address) => ({ address, family: isIP(address) }));
    return buildConnector({
      allowH2: false,
      autoSelectFamily: true,
      // Later, as DNS would answer: the socket has no listener for errors yet.
      lookup: (_name, _options, done) => setImmediate(done, null, found),
    });
  },
};

/** The bearer token for a URL, if there is one. */
export type TokenFor = (url: string) => Promise<string | undefined>;

/**
 * Like {@link singleHopDispatcher}, but follows redirects, without `authorization` if they lead to another origin.
 * @param tokenFor is asked for each hop, so that no redirect takes a token along
 */
export function dispatcherFor(env: Environment, reach: Reach, dialer?: Dialer, tokenFor?: TokenFor): Dispatcher {
  const authorizing = before(async (request) => {
    const token = await tokenFor?.(`${request.origin}${request.path}`);
    if (token === undefined) return request;
    // They are a flat list after a redirect.
    const headers = Array.isArray(request.headers) ? util.parseHeaders(request.headers) : request.headers;
    return { ...request, headers: { authorization: `Bearer ${token}`, ...(headers as Record<string, string>) } };
  });
  const redirecting = interceptors.redirect({ maxRedirections: MAX_REDIRECTS });
  // The first is the innermost, so it sees every hop.
  return singleHopDispatcher(env, reach, dialer).compose(authorizing, redirecting);
}

/**
 * Sends requests through the proxy of the environment.
 *
 * Guarantees: every hop stays within `reach`, or the request fails with HostRefusedError. A direct connection goes to the very
 * addresses that were checked.
 *
 * Caveats: a proxy asks DNS itself, and may get another answer. With HTTPS, that gets no further than the handshake.
 * @throws Error if a variable of the environment cannot be used
 */
export function singleHopDispatcher(env: Environment, reach: Reach, dialer: Dialer = systemDialer): Dispatcher {
  const proxies = proxiesOf(env);
  const allowed = reach === 'anywhere' ? undefined : new AllowedAddresses(env[ALLOWED_ADDRESSES] ?? '');
  const hosts = typeof reach === 'string' ? undefined : reach;
  // An IP address in accepts.hosts is the administrator's own choice.
  const isTrusted = (url: URL): boolean =>
    allowed === undefined || allowed.hasHost(url) || (!hasName(url) && isOnHosts(url, hosts ?? []));

  async function addressesOf(url: URL): Promise<readonly string[]> {
    const addresses = hasName(url) ? await dialer.resolve(url.hostname) : [bareHost(url)];
    if (isTrusted(url) || addresses.every((address) => allowed?.has(address))) return addresses;
    // Without the address, since other owners read the message.
    throw refusal(url, `is neither public nor in ${ALLOWED_ADDRESSES}`);
  }

  async function checkHop(url: URL): Promise<void> {
    if (hosts !== undefined && !isOnHosts(url, hosts)) throw refusal(url, 'is not in accepts.hosts of the network');
    const isPlain = url.protocol === 'http:';
    const hasProxy = proxies.httpProxy !== '' || (!isPlain && proxies.httpsProxy !== '');
    if (!hasProxy || isTrusted(url)) return;
    if (isPlain && hasName(url)) throw refusal(url, `needs https behind a proxy, or its name in ${ALLOWED_ADDRESSES}`);
    await addressesOf(url).catch((error: unknown) => {
      if (error instanceof HostRefusedError) throw error;
      throw refusal(url, `DNS does not find. If only the proxy can, add the name to ${ALLOWED_ADDRESSES}`);
    });
  }

  const agent = agentOf(proxies, (options, done) => {
    addressesOf(new URL(`${options.protocol}//${options.host}`))
      .then((addresses) => dialer.connector(addresses)(options, done))
      .catch((error: Error) => done(error, null));
  });
  return agent.compose(before((request) => checkHop(new URL(String(request.origin))).then(() => request)));
}

const bareHost = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');
const hasName = (url: URL): boolean => isIP(bareHost(url)) === 0;
const refusal = ({ host }: URL, why: string): HostRefusedError =>
  new HostRefusedError(`it leads to ${host.slice(0, 100)}, which ${why}`);

type Request = Dispatcher.DispatchOptions;

/** Sends the request that `prepare` returns, and none if that rejects. */
const before =
  (prepare: (request: Request) => Promise<Request>): Dispatcher.DispatcherComposeInterceptor =>
  (dispatch) =>
  (options, handler) => {
    Promise.resolve(options)
      .then(prepare)
      .then((request) => dispatch(request, handler))
      // There is no controller before a request has started.
      .catch((error: Error) => handler.onResponseError?.(undefined as unknown as Dispatcher.DispatchController, error));
    return true;
  };

type Proxies = Readonly<Record<'httpProxy' | 'httpsProxy' | 'noProxy', string>>;

function proxiesOf(env: Environment): Proxies {
  const of = (name: string): string => env[name.toLowerCase()] ?? env[name] ?? '';
  // As for curl and kubectl, `host:port` is an HTTP proxy.
  const urlOf = (address: string): string =>
    address === '' || address.includes('://') ? address : `http://${address}`;
  return { httpProxy: urlOf(of('HTTP_PROXY')), httpsProxy: urlOf(of('HTTPS_PROXY')), noProxy: of('NO_PROXY') };
}

/** @param connect opens the connections that use no proxy */
function agentOf(proxies: Proxies, connect: buildConnector.connector): Dispatcher {
  try {
    // Node's HTTP/2 can allocate memory without end when it resets a stream (nodejs/node#52952).
    return new EnvHttpProxyAgent({ ...proxies, connect, allowH2: false, proxyTls: { allowH2: false } });
  } catch {
    // The error would show the address, which may hold a password.
    throw new Error('HTTP_PROXY or HTTPS_PROXY is not the address of a proxy, such as http://host:port');
  }
}
