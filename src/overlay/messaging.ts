import type { Connection } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import { LINE_TIMEOUT_MS, maxLineMessageBytes } from './limits.ts';
import { ChannelSet } from './lines/channels.ts';
import { LineRequests } from './lines/line-requests.ts';
import { Lines, lineProtocol } from './lines/lines.ts';
import type { OverlayNode } from './peers/libp2p-node.ts';
import { ask, byStream } from './requests/ask.ts';
import { type Answer, Protocols } from './requests/protocols.ts';
import type {
  ChannelEvents,
  ChannelOptions,
  Channels,
  HandleOptions,
  Interaction,
  RequestHandler,
  RequestOptions,
} from './types.ts';

export interface MessagingOptions {
  readonly isMember: (peer: string) => boolean;
  /** A connection to a member, dialed if there is none. */
  readonly connect: (peer: string, signal: AbortSignal) => Promise<Connection>;
  /** Hosts at which a member can be dialed, the most likely first. */
  readonly hostsOf: (peer: string) => readonly string[];
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
}

/** Requests and channels between members. Channels and frequent requests use lines, other requests use libp2p streams. */
export class Messaging {
  readonly #options: MessagingOptions;
  readonly #protocols: Protocols;
  readonly #lines: Lines;
  /** By protocol. */
  readonly #channels = new Map<string, ChannelSet>();
  readonly #lineRequests = new Map<string, LineRequests>();
  #isAttached = false;

  constructor(init: MessagingOptions) {
    this.#options = init;
    const { isMember, hostsOf, onInteraction, log } = init;
    this.#protocols = new Protocols({ isMember, onInteraction, log });
    this.#lines = new Lines({
      ask: (peer, request, signal) => {
        const options = { timeoutMs: LINE_TIMEOUT_MS, maxReplyBytes: maxLineMessageBytes, signal };
        return this.request(peer, lineProtocol, request, options);
      },
      hostsOf,
      isServed: (protocol) => this.#channels.has(protocol),
      onLine: (protocol, peer, line) => this.#channels.get(protocol)?.add(peer, line),
      log,
      now: () => performance.now(),
    });
    const options = { maxRequestBytes: maxLineMessageBytes, timeoutMs: LINE_TIMEOUT_MS };
    this.handle(lineProtocol, options, (request, peer) => this.#lines.answer(request, peer));
  }

  /** Call it before the node starts. */
  async attach(node: OverlayNode): Promise<void> {
    this.#isAttached = true;
    await this.#protocols.attach(node);
  }

  /** Accept lines. See `Lines.listen`. */
  listen(address: Multiaddr, linesPort?: number): Promise<void> {
    return this.#lines.listen(address, linesPort);
  }

  stop(): void {
    this.#isAttached = false;
    this.#protocols.detach();
    this.#lines.stop();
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
    this.#lineRequests.set(protocol, new LineRequests({ options, channels, answers, handler, now }));
  }

  channels(protocol: string, options: ChannelOptions, events: ChannelEvents): Channels {
    if (this.#isAttached) throw new Error(`cannot set up channels of ${protocol} now: do it before start()`);
    if (this.#channels.has(protocol)) throw new Error(`channels of ${protocol} are already set up`);
    const { isMember, onInteraction, log } = this.#options;
    const channels = new ChannelSet({
      protocol,
      options,
      events,
      open: (peer, signal) => this.#lines.open(peer, protocol, signal),
      isMember,
      onInteraction,
      log,
    });
    this.#channels.set(protocol, channels);
    return channels;
  }

  async request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { connect, onInteraction } = this.#options;
    const overLine = this.#lineRequests.get(protocol)?.way(peer, bytes);
    return ask({
      peer,
      protocol,
      bytes,
      options,
      way: overLine ?? byStream(protocol, (signal) => connect(peer, signal)),
      onInteraction: (event) => onInteraction(peer, event),
    });
  }
}
