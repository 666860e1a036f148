import type { Connection } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import { ChannelSet } from './direct-channels/channels.ts';
import { DirectRequests } from './direct-channels/requests.ts';
import { DirectSockets, TICKET_PROTOCOL } from './direct-channels/sockets.ts';
import type { OverlayNode } from './peers/libp2p-node.ts';
import { sendRequest, streamTransport } from './requests/ask.ts';
import { type Answer, Protocols } from './requests/protocols.ts';
import { requestStreamed } from './requests/streamed.ts';
import { serve } from './serve.ts';
import type {
  ChannelEvents,
  ChannelOptions,
  Channels,
  HandleOptions,
  Overlay,
  PeerLinks,
  RequestHandler,
  RequestOptions,
  StreamedHandler,
  StreamedOptions,
} from './types.ts';

export interface MessagingOptions extends PeerLinks {
  /** A connection to a member, dialed if there is none. */
  readonly connect: (peer: string, signal: AbortSignal) => Promise<Connection>;
  /** Hosts at which a member can be dialed, the most likely first. */
  readonly hostsOf: (peer: string) => readonly string[];
}

/** Requests and channels between members. Frequent requests use direct channels, other requests use libp2p streams. */
export class Messaging {
  readonly #options: MessagingOptions;
  readonly #protocols: Protocols;
  readonly #sockets: DirectSockets;
  /** By protocol. */
  readonly #channels = new Map<string, ChannelSet>();
  readonly #directRequests = new Map<string, DirectRequests>();
  #isAttached = false;

  constructor(init: MessagingOptions, roleOf: Overlay['roleOf']) {
    this.#options = init;
    const { hostsOf, log } = init;
    this.#protocols = new Protocols(init);
    this.#sockets = new DirectSockets({
      network: this,
      hostsOf,
      isServed: (protocol) => this.#channels.has(protocol),
      onSocket: (protocol, peer, socket) => this.#channels.get(protocol)?.add(peer, socket),
      log,
      now: () => performance.now(),
    });
    const server = { handle: this.handle.bind(this), roleOf };
    serve(server, TICKET_PROTOCOL, ({ protocol }, peer) => this.#sockets.issueTicket(protocol, peer));
  }

  /** Call it before the node starts. */
  async attach(node: OverlayNode): Promise<void> {
    this.#isAttached = true;
    await this.#protocols.attach(node);
  }

  /** Accept direct channels. See `DirectSockets.listen`. */
  listen(address: Multiaddr, directPort?: number): Promise<void> {
    return this.#sockets.listen(address, directPort);
  }

  stop(): void {
    this.#isAttached = false;
    this.#protocols.detach();
    this.#sockets.stop();
    for (const channels of this.#channels.values()) channels.stop();
  }

  /** The last connection to a peer is closed. */
  disconnected(peer: string): void {
    for (const channels of this.#channels.values()) channels.close(peer, new Error('the peer is no longer connected'));
  }

  /** Serve a protocol whose handler needs the connection, over libp2p streams only. */
  answer(protocol: string, options: HandleOptions, answer: Answer): void {
    this.#protocols.add(protocol, options, answer);
  }

  handle(protocol: string, options: HandleOptions, handler: RequestHandler): void {
    const answers = this.#protocols.add(protocol, options, (request, { remotePeer }, signal) =>
      handler(request, remotePeer.toString(), signal),
    );
    if (options.isFrequent !== true) return;
    const channels = (more: ChannelOptions, events: ChannelEvents) => this.channels(protocol, more, events);
    const now = () => performance.now();
    this.#directRequests.set(protocol, new DirectRequests({ options, channels, answers, handler, now }));
  }

  handleStreamed(protocol: string, options: StreamedOptions, handler: StreamedHandler): void {
    this.#protocols.addStreamed(protocol, options, handler);
  }

  readonly requestStreamed: Overlay['requestStreamed'] = (peer, protocol, bytes, options) =>
    requestStreamed({ ...options, peer, protocol, bytes, connect: this.#options.connect });

  channels(protocol: string, options: ChannelOptions, events: ChannelEvents): Channels {
    if (this.#isAttached) throw new Error(`cannot set up channels of ${protocol} now: do it before start()`);
    if (this.#channels.has(protocol)) throw new Error(`channels of ${protocol} are already set up`);
    const open = (peer: string, signal: AbortSignal) => this.#sockets.open(peer, protocol, signal);
    const channels = new ChannelSet({ ...this.#options, protocol, options, events, open });
    this.#channels.set(protocol, channels);
    return channels;
  }

  async request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { connect, onInteraction } = this.#options;
    const direct =
      options.isCancellable === true ? undefined : this.#directRequests.get(protocol)?.transport(peer, bytes);
    return sendRequest({
      peer,
      protocol,
      bytes,
      options,
      transport: direct ?? streamTransport(protocol, (signal) => connect(peer, signal)),
      onInteraction: (event) => onInteraction(peer, event),
    });
  }
}
