import type { Connection, ConnectionGater, Libp2p, MultiaddrConnection, PeerId } from '@libp2p/interface';
import type { Logger } from 'pino';
import { type RateLimit, RateLimiter, sleep, systemClock } from '../../../lib/base/index.ts';
import { Protocols } from '../requests/protocols.ts';
import type { HandleOptions, RequestHandler } from '../types.ts';
import { watchBytes } from './handshake-gate.ts';

const second = 1000;
const kib = 1024;

export const BUYER_CONNECTIONS = { total: 16, each: 2 } as const;
/** What all buyers together get in a second. A smaller answer counts as {@link MIN_ANSWER_BYTES}, which limits the number of requests. */
const SENT_BYTES: RateLimit = { tokens: 16 * kib * kib, periodMs: second, refill: { burst: 1 } };
const MIN_ANSWER_BYTES = 128 * kib;
/** What one connection may send in a second. Requests at the highest rate take less than half of it. */
const RECEIVED_BYTES: RateLimit = { tokens: 256 * kib, periodMs: second, refill: 'window' };
const IDLE_MS = 60 * second;

export interface BuyersOptions {
  /** Whether a peer may connect as a seat. The limits for buyers never apply to it, whatever a job names. */
  readonly isSeat: (peer: string) => boolean;
  readonly log: Logger;
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
}

/**
 * The buyers of jobs on the joint node. They are no members: they say no hello, and can use only the protocols that are added here.
 *
 * Guarantees: their connections and answers have limits of their own, so they take no place of a seat. A new connection replaces the
 * one that was idle longest, so idle buyers keep no other buyer out.
 */
export class Buyers {
  readonly #options: BuyersOptions;
  readonly #protocols: Protocols;
  readonly #names = new Set<string>();
  /** When each connection was last used, the earliest first. */
  readonly #used = new Map<Connection, number>();
  #named: ReadonlySet<string> = new Set();
  readonly #sent: RateLimiter;

  constructor(options: BuyersOptions) {
    this.#options = options;
    this.#sent = new RateLimiter(SENT_BYTES, options.now);
    const isMember = (peer: string): boolean => this.#named.has(peer);
    this.#protocols = new Protocols({ isMember, onInteraction: () => undefined, log: options.log });
  }

  /** Sets the peer ids that jobs name. Others are disconnected at once. */
  apply(peers: readonly string[]): void {
    this.#named = new Set(peers);
    this.check();
  }

  /** Whether a peer is admitted only because a job names it. */
  has(peer: string): boolean {
    return this.#named.has(peer) && !this.#options.isSeat(peer);
  }

  /** Whether a stream of this protocol may be opened between this node and a peer, in either direction. */
  allows(peer: string, protocol: string): boolean {
    return this.#names.has(protocol) ? this.#named.has(peer) : this.#options.isSeat(peer);
  }

  /** Adds buyers to the gater that knows the seats. They may dial, and are never dialed. */
  around(seats: ConnectionGater): ConnectionGater {
    const isBuyer = (peer: PeerId): boolean => this.has(peer.toString());
    return {
      ...seats,
      denyInboundEncryptedConnection: async (peer, connection) => {
        if (!isBuyer(peer)) return (await seats.denyInboundEncryptedConnection?.(peer, connection)) === true;
        this.#limitReceived(connection);
        return false;
      },
      denyInboundUpgradedConnection: async (peer, connection) =>
        !isBuyer(peer) && (await seats.denyInboundUpgradedConnection?.(peer, connection)) === true,
    };
  }

  handle(protocol: string, options: HandleOptions, handler: RequestHandler): void {
    this.#names.add(protocol);
    this.#protocols.add(protocol, options, async (request, connection, signal) => {
      if (this.#used.delete(connection)) this.#used.set(connection, this.#options.now());
      const wait = this.#sent.waitMs();
      this.#sent.spend(MIN_ANSWER_BYTES);
      if (wait > 0) await sleep(systemClock, wait, signal);
      const answer = await handler(request, connection.remotePeer.toString(), signal);
      this.#sent.spend(Math.max(0, answer.byteLength - MIN_ANSWER_BYTES));
      return answer;
    });
  }

  /** Call it before the node starts. */
  async attach(node: Libp2p): Promise<void> {
    node.addEventListener('connection:open', ({ detail }) => this.#opened(detail));
    node.addEventListener('connection:close', ({ detail }) => this.#used.delete(detail));
    await this.#protocols.attach(node);
  }

  detach(): void {
    this.#protocols.detach();
    this.#used.clear();
  }

  /** Call it every few seconds. */
  check(): void {
    for (const [connection, usedAt] of this.#used) {
      if (!this.has(connection.remotePeer.toString())) this.#close(connection, 'the peer is no longer a buyer');
      else if (this.#options.now() - usedAt > IDLE_MS) this.#close(connection, 'the buyer is idle');
    }
  }

  #opened(connection: Connection): void {
    if (!this.has(connection.remotePeer.toString())) return;
    this.#used.set(connection, this.#options.now());
    const all = [...this.#used.keys()];
    const own = all.filter(({ remotePeer }) => remotePeer.equals(connection.remotePeer));
    const [surplus] = own.length > BUYER_CONNECTIONS.each ? own : all.length > BUYER_CONNECTIONS.total ? all : [];
    if (surplus !== undefined) this.#close(surplus, 'too many connections of buyers');
  }

  #close(connection: Connection, reason: string): void {
    this.#used.delete(connection);
    connection.abort(new Error(reason));
  }

  #limitReceived(connection: MultiaddrConnection): void {
    const rate = new RateLimiter(RECEIVED_BYTES, this.#options.now);
    watchBytes(connection, (bytes) => {
      if (rate.take({ amount: bytes })) return true;
      connection.abort(new Error('the buyer sends too much'));
      return false;
    });
  }
}
