import type { Connection, MultiaddrConnection } from '@libp2p/interface';
import { type Clock, type RateLimit, RateLimiter } from '../../../lib/base/index.ts';
import { MAX_HANDSHAKE_BYTES, watchBytes } from '../joint/handshake-gate.ts';
import { JOIN_TIMEOUT_MS, STREAM_WINDOW_BYTES } from './protocol.ts';
import { closeWhenSilent } from './silence.ts';

/** Connections that have not joined: of all strangers together, and of each invited worker. */
export const MAX_UNJOINED = { strangers: 32, each: 2 } as const;
/** What a worker may send besides results. It covers the start of a result that is too large, so that the refusal can arrive. */
const SPARE_BYTES: RateLimit = { tokens: 2 * STREAM_WINDOW_BYTES, periodMs: 60_000, refill: 'window' };
/** Encryption and framing add less than this share. */
const OVERHEAD = 1.05;

interface Link<S> {
  readonly socket: MultiaddrConnection;
  /** The peer id, or empty for a stranger. */
  readonly group: string;
  readonly cancelTimeout: () => void;
  /** Bytes that it may still send. */
  credit: number;
  session?: S;
}

/**
 * Limits the connections to a host after their handshake. A stranger stays just long enough to hear why it is refused.
 *
 * Guarantees: strangers replace only each other, and a worker sends large amounts only in return for a task.
 */
export class WorkerConnections<S extends { leave(): void }> {
  readonly #clock: Clock;
  /** By peer and remote address, the oldest first. */
  readonly #links = new Map<string, Link<S>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(peer: string, socket: MultiaddrConnection, isInvited: boolean): void {
    const key = keyOf(peer, socket);
    const close = (reason: string): void => socket.abort(new Error(reason));
    const cancelTimeout = this.#clock.after(JOIN_TIMEOUT_MS, () => close('the peer has not joined'));
    const link: Link<S> = { socket, group: isInvited ? peer : '', cancelTimeout, credit: MAX_HANDSHAKE_BYTES };
    this.#links.get(key)?.socket.abort(new Error('the peer has connected again'));
    this.#links.set(key, link);
    const onClose = (): void => {
      this.#links.delete(key);
      cancelTimeout();
      link.session?.leave();
    };
    socket.addEventListener('close', onClose, { once: true });
    closeWhenSilent(socket, this.#clock);
    const spare = new RateLimiter(SPARE_BYTES, () => this.#clock.monotonic());
    watchBytes(socket, (bytes) => {
      link.credit -= bytes;
      if (link.credit >= 0 || (link.session !== undefined && spare.take({ amount: bytes }))) return true;
      close('the peer sends too much');
      return false;
    });
    const unjoined = [...this.#links.values()].filter(
      ({ group, session }) => group === link.group && session === undefined,
    );
    if (unjoined.length > (isInvited ? MAX_UNJOINED.each : MAX_UNJOINED.strangers))
      unjoined[0]?.socket.abort(new Error('too many connections have not joined'));
  }

  sessionOf(connection: Connection): S | undefined {
    return this.#linkOf(connection)?.session;
  }

  /** The session is left when the connection ends. */
  joined(connection: Connection, session: S): void {
    const link = this.#linkOf(connection);
    link?.cancelTimeout();
    if (link === undefined) session.leave();
    else link.session = session;
  }

  /** Lets the worker send a result of this size. */
  expect(connection: Connection, bytes: number): void {
    const link = this.#linkOf(connection);
    if (link !== undefined) link.credit = bytes * OVERHEAD;
  }

  #linkOf(connection: Connection): Link<S> | undefined {
    return this.#links.get(keyOf(connection.remotePeer.toString(), connection));
  }
}

const keyOf = (peer: string, { remoteAddr }: Pick<Connection, 'remoteAddr'>): string =>
  `${peer} ${remoteAddr.toString().split('/p2p/')[0]}`;
