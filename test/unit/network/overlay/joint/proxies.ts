/** Small proxies on loopback, and a DNS that knows only the names that a test gives it. */
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttp, type IncomingMessage } from 'node:http';
import { createServer as createHttps } from 'node:https';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { onTestFinished, vi } from 'vitest';

export interface Keys {
  readonly cert: string;
  readonly key: string;
}

export interface Listening {
  readonly port: number;
  /** All that clients have opened. */
  readonly sockets: readonly Socket[];
}

/** These names lead to 127.0.0.1, and no others are looked up. */
export function resolveOnly(...names: readonly string[]): void {
  const lookup = (name: string, options: dns.LookupOptions, done: (...result: unknown[]) => void): void => {
    if (!['127.0.0.1', ...names].includes(name))
      setImmediate(done, Object.assign(new Error('unknown name'), { code: 'ENOTFOUND' }));
    else if (options.all) setImmediate(done, null, [{ address: '127.0.0.1', family: 4 }]);
    else setImmediate(done, null, '127.0.0.1', 4);
  };
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  onTestFinished(() => spy.mockRestore());
}

export async function listening(server: Server): Promise<Listening> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, sockets };
}

function forward(socket: Duplex, port: number, first: string | Buffer): void {
  const onward = connect({ port, host: '127.0.0.1', noDelay: true });
  onward.write(first);
  for (const [from, to] of [
    [socket, onward],
    [onward, socket],
  ] as const)
    from
      .on('error', () => to.destroy())
      .on('close', () => to.destroy())
      .pipe(to);
}

const refuse = (socket: Duplex, status: number): void => void socket.end(`HTTP/1.1 ${status} No\r\n\r\n`);

/** @param routes by `host:port`, a port of loopback or the status of a refusal. Others are forbidden @param keys for an https:// proxy */
export function forwardProxy(routes: Readonly<Record<string, number>>, login: string, keys?: Keys): Promise<Listening> {
  const server = keys === undefined ? createHttp() : createHttps(keys);
  server.on('connect', ({ url = '', headers }: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (headers['proxy-authorization'] !== `Basic ${Buffer.from(login).toString('base64')}`) return refuse(socket, 407);
    const route = routes[url] ?? 403;
    if (route < 600) return refuse(socket, route);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    forward(socket, route, head);
  });
  return listening(server);
}

/** @param routes by `Host`, a port of loopback or the status of a refusal */
export function reverseProxy(routes: Readonly<Record<string, number>>, keys: Keys): Promise<Listening> {
  const server = createHttps(keys).on('upgrade', ({ url, headers }, socket) => {
    const route = routes[headers.host?.split(':')[0] ?? ''] ?? 404;
    if (route < 600) return refuse(socket, route);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    forward(socket, route, `GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`);
  });
  return listening(server);
}
