import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type Listener, type ListenerEvents, type Logger, TypedEventEmitter, type Upgrader } from '@libp2p/interface';
import { getNetConfig, getThinWaistAddresses, ipPortToMultiaddr } from '@libp2p/utils';
import type { Multiaddr } from '@multiformats/multiaddr';
import { WebSocketServer } from 'ws';
import { Link, WEBSOCKET_LIMITS } from './link.ts';

const MAX_HEADER_BYTES = 8 * 1024;
/** Of `GET`. libp2p begins with the length of its first line, 19. */
const FIRST_BYTE_OF_HTTP = 0x47;

/**
 * Accepts libp2p and WebSockets on one port, and tells them apart by their first byte. TLS ends at a reverse proxy in front of it.
 *
 * Guarantee: libp2p gets each socket before a byte is read, so the gate and the deadline of a handshake also cover HTTP.
 */
export class SeatListener extends TypedEventEmitter<ListenerEvents> implements Listener {
  readonly #upgrader: Upgrader;
  readonly #log: Logger;
  readonly #links = new Map<Duplex, Link>();
  readonly #server = createServer({ noDelay: true, keepAlive: true }, (socket) => this.#accept(socket));
  /** It does not listen, and only parses. Load balancers need a path that answers with 200. */
  readonly #http = createHttpServer({ maxHeaderSize: MAX_HEADER_BYTES }, ({ url, socket }, response) => {
    response.writeHead(url === '/healthz' ? 200 : 426, { connection: 'close' }).end();
    socket.pause();
  });
  #address: Multiaddr | undefined;

  constructor(upgrader: Upgrader, log: Logger) {
    super();
    this.#upgrader = upgrader;
    this.#log = log;
    const webSockets = new WebSocketServer({ ...WEBSOCKET_LIMITS, noServer: true, clientTracking: false });
    this.#http.on('upgrade', (request, socket, head) =>
      webSockets.handleUpgrade(request, socket, head, (opened) =>
        this.#links.get(socket)?.carryOnMessages(opened, socket),
      ),
    );
    this.#server
      .on('listening', () => this.safeDispatchEvent('listening'))
      .on('error', (detail) => this.safeDispatchEvent('error', { detail }))
      .on('close', () => this.safeDispatchEvent('close'));
  }

  async listen(address: Multiaddr): Promise<void> {
    const { host, port, type } = getNetConfig(address);
    this.#address = address;
    await once(this.#server.listen({ host, port, ipv6Only: type === 'ip6' }), 'listening');
  }

  getAddrs(): Multiaddr[] {
    const bound = this.#server.address() as AddressInfo | null;
    return bound === null ? [] : getThinWaistAddresses(this.#address, bound.port);
  }

  updateAnnounceAddrs(): void {
    // The joint node announces no addresses.
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#links.keys()) socket.destroy();
    await closed;
  }

  #accept(socket: Socket): void {
    const { remoteAddress, remotePort } = socket;
    // It was reset while it waited.
    if (remoteAddress === undefined || remotePort === undefined) return void socket.destroy();
    const remoteAddr = ipPortToMultiaddr(remoteAddress, remotePort);
    const link = new Link(socket, { remoteAddr, direction: 'inbound', log: this.#log });
    const closed = new AbortController();
    this.#links.set(socket, link);
    socket.once('close', () => {
      this.#links.delete(socket);
      closed.abort();
    });
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      if (first[0] !== FIRST_BYTE_OF_HTTP) return link.carryOn(socket);
      this.#http.emit('connection', socket);
      socket.resume();
    });
    this.#upgrader.upgradeInbound(link, { signal: closed.signal }).catch((error: Error) => link.abort(error));
  }
}
