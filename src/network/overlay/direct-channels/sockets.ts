import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type Server, type TLSSocket } from 'node:tls';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import { z } from 'zod';
import { listenHost } from '../../../api/index.ts';
import { shortErrorMessage, toError } from '../../../lib/base/index.ts';
import { bytesUpTo } from '../../../lib/codec/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import {
  ask,
  checkedCborCodec,
  declareProtocol,
  MEMBERS,
  type Requester,
  versioned,
  type WithoutVersion,
} from '../../protocol/index.ts';
import { TICKET_TIMEOUT_MS } from '../limits.ts';
import { hostOf } from '../peers/membership.ts';
import { Refusal } from '../requests/request-error.ts';

const requestSchema = z.object({ v: z.literal(1), protocol: z.string().max(128) });
const KEY_BYTES = 32;
const ticketSchema = z.object({
  v: z.literal(1),
  port: z.int().min(1).max(65_535),
  id: z.string().regex(/^[0-9a-f]{32}$/),
  key: bytesUpTo(KEY_BYTES).refine(({ byteLength }) => byteLength === KEY_BYTES, `does not have ${KEY_BYTES} bytes`),
});

/** Requests the ticket (port and pre-shared key) for a direct channel. */
export const TICKET_PROTOCOL = declareProtocol({
  id: '/murmuration/line/1.0.0',
  callers: MEMBERS,
  request: versioned(checkedCborCodec(requestSchema, { what: 'a ticket request', maxBytes: 1024 })),
  reply: versioned(checkedCborCodec(ticketSchema, { what: 'a ticket', maxBytes: 1024 })),
  timeoutMs: TICKET_TIMEOUT_MS,
  maxConcurrentPerPeer: 16,
  failsOnMalformed: true,
});

/** AES-128-GCM has hardware support. TLS 1.3 adds a key exchange to the shared key, which gives forward secrecy. */
const security = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** Maximum number of unused tickets of one peer. */
const MAX_TICKETS_PER_PEER = 8;
/** Maximum number of open sockets: those of members, and those of other peers until their handshake fails. */
const MAX_SOCKETS = 4096;

interface Ticket {
  readonly peer: string;
  readonly protocol: string;
  readonly key: Buffer;
  readonly until: number;
}

export interface DirectSocketsOptions {
  /** Carries the requests for tickets. */
  readonly network: Requester;
  /** Hosts at which a member can be dialed, the most likely first. */
  readonly hostsOf: (peer: string) => readonly string[];
  /** Whether sockets are accepted for a protocol. */
  readonly isServed: (protocol: string) => boolean;
  /** A member opened a socket. */
  readonly onSocket: (protocol: string, peer: string, socket: TLSSocket) => void;
  readonly log: Logger;
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
}

/**
 * Opens and accepts the TLS sockets of direct channels, which carry large or frequent messages. They take far less CPU than libp2p streams
 * (docs/adr/0013-lines.md).
 *
 * Guarantees: both ends are authenticated, since the key of a socket is exchanged over their libp2p connection. A key opens one socket and
 * expires within seconds.
 *
 * Assumes: the caller closes a socket when the peer disconnects or leaves the charter.
 */
export class DirectSockets {
  readonly #options: DirectSocketsOptions;
  readonly #tickets = new Map<string, Ticket>();
  readonly #used = new WeakMap<TLSSocket, Ticket>();
  /** Peers to which no socket could be opened, so that it is logged once. */
  readonly #unreachable = new Set<string>();
  #server: Server | undefined;

  constructor(options: DirectSocketsOptions) {
    this.#options = options;
  }

  /**
   * Accept sockets on a port, or on any free one if that is in use. Tickets contain the port.
   * @param address where libp2p listens
   * @param directPort default: the port of libp2p, plus one
   * @throws the system's error, such as EACCES
   */
  async listen(address: Multiaddr, directPort?: number): Promise<void> {
    const port = Number(address.getComponents().find(({ name }) => name === 'tcp')?.value);
    const server = createServer({
      ...security,
      noDelay: true,
      handshakeTimeout: TICKET_TIMEOUT_MS,
      pskCallback: (socket, id) => this.#admit(socket, id),
    });
    server.maxConnections = MAX_SOCKETS;
    server.on('secureConnection', (socket) => this.#onSecureConnection(socket));
    server.on('tlsClientError', (error, socket) => {
      this.#options.log.debug(
        { from: socket.remoteAddress, reason: shortErrorMessage(error) },
        'handshake of a direct channel failed',
      );
      socket.destroy();
    });
    const listen = async (on: number): Promise<void> => {
      server.listen(on, listenHost(hostOf(address) ?? ''));
      await once(server, 'listening');
    };
    const wanted = directPort ?? (port === 0 ? 0 : port + 1);
    await listen(wanted).catch(async (error: unknown) => {
      if (errorCode(error) !== 'EADDRINUSE') throw error;
      await listen(0);
      const { port: taken } = server.address() as AddressInfo;
      this.#options.log.warn({ wanted, taken }, 'the port for direct channels is in use, using another one');
    });
    server.on('error', (error) =>
      this.#options.log.warn({ reason: shortErrorMessage(error) }, 'could not accept a direct channel'),
    );
    this.#server = server;
  }

  /** Accept no more sockets. The callers close open ones. */
  stop(): void {
    this.#server?.close();
    this.#server = undefined;
    this.#tickets.clear();
  }

  /** Answers {@link TICKET_PROTOCOL}. */
  issueTicket(protocol: string, peer: string): WithoutVersion<z.output<typeof ticketSchema>> {
    if (this.#server === undefined || !this.#options.isServed(protocol))
      throw new Refusal('not-here', 'this peer accepts no direct channels for the protocol');
    const now = this.#options.now();
    const own = [...this.#tickets].filter(([, { peer: of }]) => of === peer);
    for (const [id, { until }] of this.#tickets) if (until < now) this.#tickets.delete(id);
    for (const [id] of own.slice(0, Math.max(0, own.length + 1 - MAX_TICKETS_PER_PEER))) this.#tickets.delete(id);
    const id = randomBytes(16).toString('hex');
    const key = randomBytes(KEY_BYTES);
    this.#tickets.set(id, { peer, protocol, key, until: now + TICKET_TIMEOUT_MS });
    const { port } = this.#server.address() as AddressInfo;
    return { port, id, key };
  }

  /** Open a socket to a connected member, for one protocol. @throws an Error with the reason */
  async open(peer: string, protocol: string, signal: AbortSignal): Promise<TLSSocket> {
    const hosts = this.#options.hostsOf(peer);
    if (hosts.length === 0) throw new Error('the peer has no address for a direct channel');
    const { port, id, key } = await ask(this.#options.network, peer, TICKET_PROTOCOL, { protocol }, { signal });
    const failures: string[] = [];
    for (const host of hosts) {
      signal.throwIfAborted();
      try {
        const socket = await dial(host, port, { id, key }, signal);
        this.#unreachable.delete(peer);
        return socket;
      } catch (error) {
        failures.push(`${host}:${port} (${shortErrorMessage(error)})`);
      }
    }
    const reason = `could not open a direct channel to ${failures.join(', ')}; check that validators can reach each other on this port`;
    if (!this.#unreachable.has(peer))
      this.#options.log.warn({ peer, reason }, 'no direct channel to a member, using libp2p instead');
    this.#unreachable.add(peer);
    throw new Error(reason);
  }

  /** Returns the key for a handshake. Without one the handshake fails. */
  #admit(socket: TLSSocket, id: string): Buffer | null {
    const found = this.#tickets.get(id);
    this.#tickets.delete(id);
    if (found === undefined || found.until < this.#options.now()) return null;
    this.#used.set(socket, found);
    return found.key;
  }

  #onSecureConnection(socket: TLSSocket): void {
    const found = this.#used.get(socket);
    // From here on, the receiver of the socket handles its errors.
    if (found === undefined) socket.destroy();
    else this.#options.onSocket(found.protocol, found.peer, socket);
  }
}

async function dial(
  host: string,
  port: number,
  { id, key }: { readonly id: string; readonly key: Uint8Array },
  signal: AbortSignal,
): Promise<TLSSocket> {
  const socket = connect({
    ...security,
    host,
    port,
    pskCallback: () => ({ psk: Buffer.from(key), identity: id }),
    // There is no certificate. Only the peer that issued the key knows it.
    checkServerIdentity: () => undefined,
  });
  const giveUp = (): void => void socket.destroy(toError(signal.reason));
  signal.addEventListener('abort', giveUp, { once: true });
  try {
    await once(socket, 'secureConnect');
    return socket.setNoDelay(true);
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}
