/** Opens connections to an API server, directly or through a proxy. Requests, watches and WebSockets all use it. */
import type { RequestOptions } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { buildConnector, Client, Socks5ProxyAgent } from 'undici';
import { errorMessage } from '../../base/index.ts';

/** The TLS options that a kubeconfig can set. */
export type TlsOptions = Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'rejectUnauthorized' | 'servername'>;

/** Time limit of each step of connecting. ms */
const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Returns a function that opens a connection to `server`, and completes the TLS handshake for an https URL.
 *
 * undici opens the tunnels. Its `ProxyAgent` is not used for them, since it cannot hand a connection to a WebSocket, and
 * through SOCKS it sends an IP address as the TLS server name and an IPv6 address as a host name.
 *
 * @param proxy an http, https, socks5 or socks5h URL, which may have a user name and a password
 */
export function connectorTo(server: URL, proxy: URL | undefined, options: TlsOptions): () => Promise<Socket> {
  const connect = buildConnector({
    ...tlsOf(options),
    allowH2: false,
    keepAliveInitialDelay: 30_000,
    timeout: CONNECT_TIMEOUT_MS,
  });
  const { host, protocol } = server;
  const hostname = withoutBrackets(server.hostname);
  const port = server.port || (protocol === 'https:' ? '443' : '80');
  return async () => {
    const tunnel = proxy === undefined ? undefined : await tunnelThrough(proxy, hostname, port);
    if (tunnel !== undefined && protocol !== 'https:') return tunnel;
    return new Promise((resolve, reject) => {
      const target = { host, hostname, protocol, port, ...(tunnel === undefined ? {} : { httpSocket: tunnel }) };
      connect(target, (error, socket) => (error === null ? resolve(socket) : reject(error)));
    });
  };
}

/** The address of a proxy without its user name and password, for messages. */
export const proxyText = (proxy: URL): string => `${proxy.protocol}//${proxy.host}`;

function tlsOf({ ca, cert, key, rejectUnauthorized, servername }: TlsOptions): object {
  // TLS cannot send an IP address as the server name, but the certificate can be checked against it.
  const name =
    servername !== undefined && isIP(servername) !== 0
      ? { checkServerIdentity: (_: string, shown: PeerCertificate) => checkServerIdentity(servername, shown) }
      : { servername };
  const all = { ca, cert, key, rejectUnauthorized, ...name };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

async function tunnelThrough(proxy: URL, hostname: string, port: string): Promise<Socket> {
  try {
    return await (proxy.protocol.startsWith('socks') ? socksTunnel : httpTunnel)(proxy, hostname, port);
  } catch (cause) {
    throw new Error(`the proxy ${proxyText(proxy)} did not open a connection: ${errorMessage(cause)}`, { cause });
  }
}

async function httpTunnel(proxy: URL, hostname: string, port: string): Promise<Socket> {
  const host = `${isIP(hostname) === 6 ? `[${hostname}]` : hostname}:${port}`;
  const login = `${decodeURIComponent(proxy.username)}:${decodeURIComponent(proxy.password)}`;
  const headers =
    login === ':' ? { host } : { host, 'proxy-authorization': `Basic ${Buffer.from(login).toString('base64')}` };
  const connect = buildConnector({ allowH2: false, keepAliveInitialDelay: 30_000, timeout: CONNECT_TIMEOUT_MS });
  const client = new Client(proxy.origin, {
    headersTimeout: CONNECT_TIMEOUT_MS,
    // undici would check the certificate of an https proxy against the Host header, which names the API server.
    connect: ({ servername: _, ...target }, done) => connect(target, done),
  });
  try {
    const { statusCode, socket } = await client.connect({ path: host, headers });
    if (statusCode === 200) return socket as Socket;
    socket.on('error', () => undefined).destroy();
    throw new Error(
      `it answered ${statusCode}${statusCode === 407 ? ', so it needs another user name or password' : ''}`,
    );
  } finally {
    void client.destroy();
  }
}

/** The method with which undici's agent opens its tunnels. Its type declarations leave it out. */
interface SocksTunnels {
  createSocks5Connection(host: string, port: number): Promise<Socket>;
}

/** The proxy resolves the host name, for socks5 as for socks5h. client-go does the same. */
function socksTunnel(proxy: URL, hostname: string, port: string): Promise<Socket> {
  const url = new URL(proxy.href.replace(/^socks5h:/, 'socks5:'));
  const direct = buildConnector({ keepAliveInitialDelay: 30_000, timeout: CONNECT_TIMEOUT_MS });
  const connect: buildConnector.connector = (target, done) =>
    direct({ ...target, hostname: withoutBrackets(target.hostname) }, done);
  const { emitWarning } = process;
  // The constructor warns that its API may change. The version is pinned, and users can do nothing about it.
  process.emitWarning = () => undefined;
  try {
    const agent = new Socks5ProxyAgent(url, { connect, connectTimeout: CONNECT_TIMEOUT_MS }) as unknown as SocksTunnels;
    return agent.createSocks5Connection(hostname, Number(port));
  } finally {
    process.emitWarning = emitWarning;
  }
}

const withoutBrackets = (hostname: string): string => hostname.replace(/^\[|\]$/g, '');
