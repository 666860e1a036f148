/** The steps from a seat to the address of another one. The caller destroys the TCP socket if one fails. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { unescape as unescaped } from 'node:querystring';
import { connect as connectTls, type SecureContext, type TLSSocket } from 'node:tls';
import { WebSocket } from 'ws';
import { withoutBrackets } from '../../../../lib/base/index.ts';
import { type Failure, HopError } from './hop-error.ts';
import { WEBSOCKET_LIMITS } from './link.ts';
import type { Route } from './proxy-settings.ts';

export interface Target {
  /** An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
}

/** Errors come by events too, where nobody may be listening between two steps. */
const ignore = (): void => undefined;

export const hostAndPort = ({ host, port }: Target): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

export const targetOf = ({ hostname, port, protocol }: URL): Target => ({
  host: withoutBrackets(hostname),
  port: Number(port) || (protocol === 'https:' ? 443 : 80),
});

export const openSocket = (target: Target): Socket =>
  connect({ ...target, noDelay: true, keepAlive: true }).on('error', ignore);

/** Asks the proxy at the end of a new socket for a tunnel. @throws HopError */
export async function openTunnel(
  socket: Socket,
  to: Target,
  { proxy, secureContext }: Route & { readonly proxy: URL },
  signal: AbortSignal,
): Promise<Socket> {
  const at = targetOf(proxy);
  const named = hostAndPort(at);
  await once(socket, 'connect', { signal }).catch(failAt({ hop: 'proxy', proxy: named }));
  const carrier = proxy.protocol === 'https:' ? await secure(socket, at, secureContext, signal, named) : socket;
  const hasLogin = proxy.username !== '' || proxy.password !== '';
  const login = Buffer.from(`${unescaped(proxy.username)}:${unescaped(proxy.password)}`).toString('base64');
  const path = hostAndPort(to);
  const headers = {
    host: path,
    connection: 'keep-alive',
    ...(hasLogin && { 'proxy-authorization': `Basic ${login}` }),
  };
  const asked = request({ method: 'CONNECT', path, headers, createConnection: () => carrier }).on('error', ignore);
  const failure = { hop: 'tunnel', proxy: named, status: undefined, hasLogin } as const;
  const [answer] = await once(asked.end(), 'connect', { signal }).catch(failAt(failure));
  const { statusCode: status = 0 } = answer as IncomingMessage;
  if (status < 200 || status > 299) throw new HopError({ ...failure, status });
  return carrier;
}

/** @param proxy its name, if it is the other end @throws HopError */
export async function secure(
  socket: Socket,
  { host }: Target,
  secureContext: SecureContext | undefined,
  signal: AbortSignal,
  proxy?: string,
): Promise<TLSSocket> {
  const secured = connectTls({
    socket,
    host,
    ALPNProtocols: ['http/1.1'],
    rejectUnauthorized: true,
    ...(isIP(host) === 0 && { servername: host }),
    ...(secureContext && { secureContext }),
  }).on('error', ignore);
  try {
    await once(secured, 'secureConnect', { signal });
    return secured;
  } catch (cause) {
    secured.destroy();
    if (secured.authorizationError) throw new HopError({ hop: 'certificate', ...(proxy && { proxy }) }, cause);
    throw new HopError(proxy === undefined ? { hop: 'tls' } : { hop: 'proxy', proxy }, cause);
  }
}

/** The WebSocket is paused. Redirects are not followed. @throws HopError */
export async function openWebSocket(socket: TLSSocket, target: Target, signal: AbortSignal): Promise<WebSocket> {
  const options = { ...WEBSOCKET_LIMITS, headers: { 'user-agent': 'murmuration' }, createConnection: () => socket };
  const webSocket = new WebSocket(`wss://${hostAndPort(target)}/`, options).on('error', ignore);
  let status: number | undefined;
  webSocket.once('open', () => webSocket.pause());
  webSocket.once('unexpected-response', (_, { statusCode }) => {
    status = statusCode;
    webSocket.terminate();
  });
  try {
    await once(webSocket, 'open', { signal });
    return webSocket;
  } catch (cause) {
    webSocket.terminate();
    throw new HopError({ hop: 'upgrade', status }, cause);
  }
}

const failAt =
  (failure: Failure) =>
  (cause: unknown): never => {
    throw new HopError(failure, cause);
  };
