import type { ConnectionGater, MultiaddrConnection, PeerId } from '@libp2p/interface';
import type { Logger } from 'pino';
import { dropOldest, RateLimiter } from '../../../lib/base/index.ts';
import { hostOf } from '../peers/membership.ts';

const second = 1000;

/** Connections whose peer has not yet proven that it is a seat. */
export const MAX_PENDING_HANDSHAKES = 128;
export const MAX_PENDING_PER_SOURCE = 16;
/** A handshake takes milliseconds of CPU. Sources from which a seat has connected do not count for the total. */
export const HANDSHAKES_PER_SECOND = { total: 64, source: 24 } as const;
/** A handshake has less than 1 KiB, but the first streams of a seat may come with it. */
export const MAX_HANDSHAKE_BYTES = 16 * 1024;
const MAX_KNOWN_SOURCES = 256;
const LOG_EVERY_MS = 60 * second;

/**
 * Limits what strangers can take of a public port before they are identified: connections, memory, CPU and log lines.
 *
 * Guarantees: a connection of a seat is never closed here after its handshake. Idle connections keep nobody out, since a new one replaces the
 * oldest of the source that has the most.
 * Caveat: behind a proxy that hides sources, strangers share the rate of handshakes with seats.
 */
export class HandshakeGate {
  readonly #log: Logger;
  readonly #expected: string;
  /** The source of each pending connection, the oldest first. */
  readonly #pending = new Map<MultiaddrConnection, string>();
  readonly #known = new Map<string, true>();
  readonly #total: RateLimiter;
  readonly #bySource: RateLimiter;
  readonly #lines: RateLimiter;
  /** Connections that ended without a seat's handshake since the last log line. */
  #strangers = 0;

  /** @param now monotonic time in milliseconds @param expected who uses the port, for the log */
  constructor(log: Logger, now: () => number, expected = 'a seat') {
    this.#expected = expected;
    this.#log = log;
    this.#total = new RateLimiter({ tokens: HANDSHAKES_PER_SECOND.total, periodMs: second, refill: 'window' }, now);
    this.#bySource = new RateLimiter({ tokens: HANDSHAKES_PER_SECOND.source, periodMs: second, refill: 'window' }, now);
    this.#lines = new RateLimiter({ tokens: 1, periodMs: LOG_EVERY_MS, refill: 'window' }, now);
  }

  /** Adds these limits to the gater that knows who may connect. @param isBuyer the source of a buyer stays that of a stranger */
  around(seats: ConnectionGater, isBuyer: (peer: PeerId) => boolean = () => false): ConnectionGater {
    return {
      ...seats,
      denyInboundConnection: (connection) => !this.#admit(connection),
      denyInboundEncryptedConnection: async (peer, connection) => {
        if (await seats.denyInboundEncryptedConnection?.(peer, connection)) return true;
        const source = this.#pending.get(connection);
        this.#pending.delete(connection);
        if (source !== undefined && !isBuyer(peer)) dropOldest(this.#known.set(source, true), MAX_KNOWN_SOURCES);
        return source === undefined;
      },
    };
  }

  #admit(connection: MultiaddrConnection): boolean {
    const source = sourceOf(hostOf(connection.remoteAddr) ?? '');
    if (!this.#bySource.hasRoom(source) || !(this.#known.has(source) || this.#total.take())) {
      this.#count(source);
      return false;
    }
    this.#bySource.take({ key: source });
    this.#pending.set(connection, source);
    connection.addEventListener('close', () => this.#drop(connection, 'the connection was closed'), { once: true });
    this.#limitBytes(connection);
    this.#makeRoom();
    return true;
  }

  #makeRoom(): void {
    const bySource = Map.groupBy(this.#pending, ([, source]) => source);
    const most = [...bySource.values()].reduce((a, b) => (b.length > a.length ? b : a));
    const oldest = most[0]?.[0];
    if (oldest !== undefined && (most.length > MAX_PENDING_PER_SOURCE || this.#pending.size > MAX_PENDING_HANDSHAKES))
      this.#drop(oldest, 'too many handshakes are pending');
  }

  /** libp2p would buffer 4 MiB of each. */
  #limitBytes(connection: MultiaddrConnection): void {
    let total = 0;
    watchBytes(connection, (bytes) => {
      total += bytes;
      const isTooLong = total > MAX_HANDSHAKE_BYTES && this.#pending.has(connection);
      if (isTooLong) this.#drop(connection, 'too long a handshake');
      return !isTooLong;
    });
  }

  #drop(connection: MultiaddrConnection, reason: string): void {
    const source = this.#pending.get(connection);
    if (source === undefined) return;
    this.#pending.delete(connection);
    connection.abort(new Error(reason));
    this.#count(source);
  }

  #count(source: string): void {
    this.#strangers += 1;
    if (!this.#lines.take()) return;
    this.#log.info(
      { connections: this.#strangers, last: source },
      `closed connections that did not come from ${this.#expected}`,
    );
    this.#strangers = 0;
  }
}

/** Passes on only the data that `accept` allows. A listener for messages cannot count them: it would take data that others have yet to read. */
export function watchBytes(connection: MultiaddrConnection, accept: (bytes: number) => boolean): void {
  const stream = connection as MultiaddrConnection & { onData(data: { readonly byteLength: number }): void };
  const onData = stream.onData.bind(stream);
  stream.onData = (data) => {
    if (accept(data.byteLength)) onData(data);
  };
}

/** An IPv4 address, or the first 64 bits of an IPv6 address, since one machine can have all addresses that share them. */
export function sourceOf(host: string): string {
  if (!host.includes(':') || host.startsWith('::ffff:')) return host;
  const [head = [], tail = []] = host.split('::').map((part) => part.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0');
  return `${[...head, ...zeros, ...tail].slice(0, 4).join(':')}::/64`;
}
