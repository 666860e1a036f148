import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type Server, type TLSSocket } from 'node:tls';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import { z } from 'zod';
import { listenHost } from '../../api/index.ts';
import { shortErrorMessage, toError } from '../../base/index.ts';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../codec/index.ts';
import { errorCode } from '../../disk/index.ts';
import { LINE_TIMEOUT_MS, maxLineMessageBytes } from '../limits.ts';
import { hostOf } from '../peers/membership.ts';
import { Refusal } from '../requests/request-error.ts';

/** Requests the key for a line. */
export const lineProtocol = '/murmuration/line/1.0.0';

const question = z.object({ v: z.literal(1), protocol: z.string().max(128) });
const keyBytes = 32;
const ticket = z.object({
  v: z.literal(1),
  port: z.int().min(1).max(65_535),
  id: z.string().regex(/^[0-9a-f]{32}$/),
  key: bytesUpTo(keyBytes).refine(({ byteLength }) => byteLength === keyBytes, `does not have ${keyBytes} bytes`),
});

/** AES-128-GCM has hardware support. TLS 1.3 adds a key exchange to the shared key, which gives forward secrecy. */
const security = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** Unused tickets of one peer. */
const MAX_TICKETS_PER_PEER = 8;
/** Most open sockets: lines of members, and connections of strangers until their handshake fails. */
const MAX_SOCKETS = 4096;

interface Ticket {
  readonly peer: string;
  readonly protocol: string;
  readonly key: Buffer;
  readonly until: number;
}

export interface LinesOptions {
  /** Sends a request of `lineProtocol` to a member. */
  readonly ask: (peer: string, request: Uint8Array, signal: AbortSignal) => Promise<Uint8Array>;
  /** Hosts at which a member can be dialed, the most likely first. */
  readonly hostsOf: (peer: string) => readonly string[];
  /** Whether lines are accepted for a protocol. */
  readonly isServed: (protocol: string) => boolean;
  /** A member opened a line. */
  readonly onLine: (protocol: string, peer: string, line: TLSSocket) => void;
  readonly log: Logger;
  /** Milliseconds, never going back. */
  readonly now: () => number;
}

/**
 * Lines: direct TLS sockets between two peers, for large or frequent messages. They take far less CPU than streams of libp2p
 * (docs/adr/0013-lines.md).
 *
 * Guarantees: both ends are authenticated, since the key of a line is exchanged over their libp2p connection. A key opens one line and
 * expires within seconds.
 *
 * Assumes: the caller closes a line when the peer disconnects or leaves the charter.
 */
export class Lines {
  readonly #options: LinesOptions;
  readonly #tickets = new Map<string, Ticket>();
  readonly #used = new WeakMap<TLSSocket, Ticket>();
  /** Peers to which no line could be opened, so that it is logged once. */
  readonly #closed = new Set<string>();
  #server: Server | undefined;

  constructor(options: LinesOptions) {
    this.#options = options;
  }

  /**
   * Accept lines on a port, or on any free one if that is in use. Tickets contain the port.
   * @param address where libp2p listens
   * @param linesPort default: the port of libp2p, plus one
   * @throws the system's error, such as EACCES
   */
  async listen(address: Multiaddr, linesPort?: number): Promise<void> {
    const port = Number(address.getComponents().find(({ name }) => name === 'tcp')?.value);
    const server = createServer({
      ...security,
      noDelay: true,
      handshakeTimeout: LINE_TIMEOUT_MS,
      pskCallback: (socket, id) => this.#admit(socket, id),
    });
    server.maxConnections = MAX_SOCKETS;
    server.on('secureConnection', (line) => this.#arrived(line));
    server.on('tlsClientError', (error, socket) => {
      this.#options.log.debug(
        { from: socket.remoteAddress, reason: shortErrorMessage(error) },
        'handshake of a line failed',
      );
      socket.destroy();
    });
    const listen = async (on: number): Promise<void> => {
      server.listen(on, listenHost(hostOf(address) ?? ''));
      await once(server, 'listening');
    };
    const wanted = linesPort ?? (port === 0 ? 0 : port + 1);
    await listen(wanted).catch(async (error: unknown) => {
      if (errorCode(error) !== 'EADDRINUSE') throw error;
      await listen(0);
      const { port: taken } = server.address() as AddressInfo;
      this.#options.log.warn({ wanted, taken }, 'the port for lines is in use, using another one');
    });
    server.on('error', (error) =>
      this.#options.log.warn({ reason: shortErrorMessage(error) }, 'could not accept a line'),
    );
    this.#server = server;
  }

  /** Accept no more lines. The callers close open ones. */
  stop(): void {
    this.#server?.close();
    this.#server = undefined;
    this.#tickets.clear();
  }

  /** Answers `lineProtocol`. */
  async answer(request: Uint8Array, peer: string): Promise<Uint8Array> {
    const { protocol } = decodeChecked(request, question, { what: 'a line request', maxBytes: maxLineMessageBytes });
    if (this.#server === undefined || !this.#options.isServed(protocol))
      throw new Refusal('not-here', 'this peer accepts no lines for the protocol');
    const now = this.#options.now();
    const own = [...this.#tickets].filter(([, { peer: of }]) => of === peer);
    for (const [id, { until }] of this.#tickets) if (until < now) this.#tickets.delete(id);
    for (const [id] of own.slice(0, Math.max(0, own.length + 1 - MAX_TICKETS_PER_PEER))) this.#tickets.delete(id);
    const id = randomBytes(16).toString('hex');
    const key = randomBytes(keyBytes);
    this.#tickets.set(id, { peer, protocol, key, until: now + LINE_TIMEOUT_MS });
    const { port } = this.#server.address() as AddressInfo;
    return encodeChecked({ v: 1, port, id, key }, ticket, { what: 'a line ticket', maxBytes: maxLineMessageBytes });
  }

  /** Open a line to a connected member, for one protocol. @throws an Error with the reason */
  async open(peer: string, protocol: string, signal: AbortSignal): Promise<TLSSocket> {
    const hosts = this.#options.hostsOf(peer);
    if (hosts.length === 0) throw new Error('the peer has no address for a line');
    const request = encodeChecked({ v: 1, protocol }, question, {
      what: 'a line request',
      maxBytes: maxLineMessageBytes,
    });
    const reply = await this.#options.ask(peer, request, signal);
    const { port, id, key } = decodeChecked(reply, ticket, { what: 'a line ticket', maxBytes: maxLineMessageBytes });
    const failures: string[] = [];
    for (const host of hosts) {
      signal.throwIfAborted();
      try {
        const line = await dial(host, port, { id, key }, signal);
        this.#closed.delete(peer);
        return line;
      } catch (error) {
        failures.push(`${host}:${port} (${shortErrorMessage(error)})`);
      }
    }
    const reason = `could not open a line to ${failures.join(', ')}; check that validators can reach each other on this port`;
    if (!this.#closed.has(peer)) this.#options.log.warn({ peer, reason }, 'no line to a member, using libp2p instead');
    this.#closed.add(peer);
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

  #arrived(line: TLSSocket): void {
    const found = this.#used.get(line);
    // From here on, the receiver of the line handles its errors.
    if (found === undefined) line.destroy();
    else this.#options.onLine(found.protocol, found.peer, line);
  }
}

async function dial(
  host: string,
  port: number,
  { id, key }: { readonly id: string; readonly key: Uint8Array },
  signal: AbortSignal,
): Promise<TLSSocket> {
  const line = connect({
    ...security,
    host,
    port,
    pskCallback: () => ({ psk: Buffer.from(key), identity: id }),
    // There is no certificate. Only the peer that issued the key knows it.
    checkServerIdentity: () => undefined,
  });
  const giveUp = (): void => void line.destroy(toError(signal.reason));
  signal.addEventListener('abort', giveUp, { once: true });
  try {
    await once(line, 'secureConnect');
    return line.setNoDelay(true);
  } catch (error) {
    line.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}
