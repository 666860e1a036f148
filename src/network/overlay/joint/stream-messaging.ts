import type { Libp2p } from '@libp2p/interface';
import { type RateLimit, RateLimiter, systemClock } from '../../../lib/base/index.ts';
import { ChannelSet } from '../direct-channels/channels.ts';
import { DirectRequests } from '../direct-channels/requests.ts';
import type { MessagingOptions } from '../messaging.ts';
import { sendRequest, streamTransport } from '../requests/ask.ts';
import { type Answer, Protocols } from '../requests/protocols.ts';
import { Refusal } from '../requests/request-error.ts';
import type {
  ChannelEvents,
  ChannelOptions,
  Channels,
  HandleOptions,
  Interaction,
  RequestHandler,
  RequestOptions,
} from '../types.ts';
import { streamSocket } from './stream-socket.ts';

/** Requests and new channels of one seat in a second, for each protocol. */
export const MAX_REQUESTS_PER_SECOND = 100;
const REQUEST_RATE: RateLimit = { tokens: MAX_REQUESTS_PER_SECOND, periodMs: 1000, refill: 'window' };

/** Requests and channels between seats. All of them use libp2p streams, so one connection in either direction is enough. */
export class StreamMessaging {
  readonly #options: Omit<MessagingOptions, 'hostsOf'>;
  readonly #protocols: Protocols;
  /** By protocol. */
  readonly #channels = new Map<string, ChannelSet>();
  readonly #directRequests = new Map<string, DirectRequests>();
  readonly #rate = new RateLimiter(REQUEST_RATE, systemClock.monotonic);

  constructor(options: Omit<MessagingOptions, 'hostsOf'>) {
    this.#options = options;
    this.#protocols = new Protocols(options);
  }

  /** Call it before the node starts. */
  async attach(node: Libp2p): Promise<void> {
    await this.#protocols.attach(node);
    for (const [protocol, channels] of this.#channels) {
      await node.handle(protocol, (stream, connection) => {
        const peer = connection.remotePeer.toString();
        if (this.#admit(protocol, peer)) channels.add(peer, streamSocket(stream));
        else stream.abort(new Error('too many new channels'));
      });
    }
  }

  stop(): void {
    this.#protocols.detach();
    for (const channels of this.#channels.values()) channels.stop();
  }

  /** The last connection to a peer is closed. */
  disconnected(peer: string): void {
    for (const channels of this.#channels.values()) channels.close(peer, new Error('the peer is no longer connected'));
  }

  answer(protocol: string, options: HandleOptions, answer: Answer): void {
    this.#protocols.add(protocol, options, async (request, connection, signal) => {
      this.#countRequest(protocol, connection.remotePeer.toString());
      return answer(request, connection, signal);
    });
  }

  /** Frequent requests share a channel, since each new stream costs a round trip. Seats up to release 0.3.0 have no such channel, and get streams. */
  handle(protocol: string, options: HandleOptions, unlimited: RequestHandler): void {
    const handler: RequestHandler = async (request, peer, signal) => {
      this.#countRequest(protocol, peer);
      return unlimited(request, peer, signal);
    };
    const answers = this.#protocols.add(protocol, options, (request, { remotePeer }, signal) =>
      handler(request, remotePeer.toString(), signal),
    );
    if (options.isFrequent !== true) return;
    const channels = (more: ChannelOptions, events: ChannelEvents) =>
      this.channels(`${protocol}/channel`, more, events);
    const now = () => performance.now();
    this.#directRequests.set(protocol, new DirectRequests({ options, channels, answers, handler, now }));
  }

  channels(protocol: string, options: ChannelOptions, events: ChannelEvents): Channels {
    const open = async (peer: string, signal: AbortSignal) =>
      streamSocket(await (await this.#options.connect(peer, signal)).newStream(protocol, { signal }));
    const channels = new ChannelSet({ ...this.#options, protocol, options, events, open });
    this.#channels.set(protocol, channels);
    return channels;
  }

  async request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { connect, onInteraction } = this.#options;
    const direct =
      options.isCancellable === true ? undefined : this.#directRequests.get(protocol)?.transport(peer, bytes);
    const transport = direct ?? streamTransport(protocol, (signal) => connect(peer, signal));
    const report = (event: Interaction) => onInteraction(peer, event);
    return sendRequest({ peer, protocol, bytes, options, transport, onInteraction: report });
  }

  /** @throws Refusal */
  #countRequest(protocol: string, peer: string): void {
    if (!this.#admit(protocol, peer))
      throw new Refusal('busy', `more than ${MAX_REQUESTS_PER_SECOND} requests in a second; try again later`);
  }

  #admit(protocol: string, peer: string): boolean {
    return this.#rate.take({ key: `${protocol} ${peer}` });
  }
}
