/** Slow links on loopback, without root. They delay the bytes of a stream, and do not affect the windows of TCP. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Link {
  /** In each direction. */
  readonly delayMs: number;
  /** Per second, for all that a participant sends. Default: no limit. */
  readonly megabits?: number;
}

export const SLOW_LINK: Link = { delayMs: 100, megabits: 20 };

/** Queues bytes. @returns the milliseconds until they arrive */
type Uplink = (bytes: number) => number;

export function uplinkOf(link: Link, now = (): number => performance.now()): Uplink {
  const bytesPerMs = 125 * (link.megabits ?? Number.POSITIVE_INFINITY);
  let freeAt = 0;
  return (bytes) => {
    freeAt = Math.max(freeAt, now()) + bytes / bytesPerMs;
    return freeAt - now() + link.delayMs;
  };
}

/** The signer's socket has no port, and those of HTTP have a parser. */
const leadsToPeer = (socket: Socket): boolean => socket.remotePort !== undefined && !('parser' in socket);

const lastWrites = new WeakMap<Socket, Promise<void>>();

/** Acts after the delay, and after the socket's earlier writes, since TLS allows only one at a time. */
function later(socket: Socket, delayMs: number, act: (next: () => void) => void): void {
  const due = Promise.all([lastWrites.get(socket), sleep(delayMs)]);
  lastWrites.set(
    socket,
    due.then(() => (socket.destroyed ? undefined : new Promise<void>(act))),
  );
}

/** From now on, all that this thread sends to peers goes through the link. */
export function slowDown(link: Link): void {
  const { _write: write, _final: final } = Socket.prototype;
  const uplink = uplinkOf(link);
  Socket.prototype._write = function (this: Socket, chunk: Buffer, encoding, done) {
    if (!leadsToPeer(this)) return write.call(this, chunk, encoding, done);
    const copy = Buffer.from(chunk);
    later(this, uplink(copy.length), (next) =>
      write.call(this, copy, encoding, (error) => {
        if (error) this.destroy(error);
        next();
      }),
    );
    done();
  };
  Socket.prototype._final = function (this: Socket, done) {
    later(this, link.delayMs, (next) => {
      final.call(this, done);
      next();
    });
  };
  // Streams then write one chunk at a time.
  Object.assign(Socket.prototype, { _writev: null });
}

/**
 * For other programs: forwards to a port on loopback. Each connection has a link of its own in each direction.
 * @param isShared whether all connections share one instead, as the clients of one server do
 */
export async function slowRelay(
  port: number,
  link: Link,
  isShared = false,
): Promise<Disposable & { readonly port: number }> {
  const shared = isShared ? { up: uplinkOf(link), down: uplinkOf(link) } : undefined;
  const forward = (from: Socket, to: Socket, uplink = uplinkOf(link)): void => {
    from.on('data', (bytes) => later(to, uplink(bytes.length), (next) => to.write(bytes, () => next())));
    for (const event of ['error', 'close']) from.on(event, () => to.destroy());
  };
  const relay = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: '127.0.0.1', port, noDelay: true });
    forward(client, server, shared?.up);
    forward(server, client, shared?.down);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return { port: (relay.address() as AddressInfo).port, [Symbol.dispose]: () => void relay.close() };
}
