import type { Connection, Libp2p } from '@libp2p/interface';
import { ChannelSet } from '../direct-channels/channels.ts';
import type { MessagingOptions } from '../messaging.ts';
import { RateLimit } from '../rate-limit.ts';
import { sendRequest, streamTransport } from '../requests/ask.ts';
import { type Answer, Protocols } from '../requests/protocols.ts';
import { Refusal } from '../requests/request-error.ts';
import type { ChannelEvents, ChannelOptions, Channels, HandleOptions, Interaction, RequestOptions } from '../types.ts';
import { streamSocket } from './stream-socket.ts';

/** Requests and new channels of one seat in a second, for each protocol. */
export const MAX_REQUESTS_PER_SECOND = 100;

/** Requests and channels between seats. All of them use libp2p streams, so one connection in either direction is enough. */
export class StreamMessaging {
  readonly #options: Omit<MessagingOptions, 'hostsOf'>;
  readonly #protocols: Protocols;
  /** By protocol. */
  readonly #channels = new Map<string, ChannelSet>();
  readonly #rate = new RateLimit(MAX_REQUESTS_PER_SECOND, 1000);

  constructor(options: Omit<MessagingOptions, 'hostsOf'>) {
    this.#options = options;
    this.#protocols = new Protocols(options);
  }

  /** Call it before the node starts. */
  async attach(node: Libp2p): Promise<void> {
    await this.#protocols.attach(node);
    for (const [protocol, channels] of this.#channels) {
      await node.handle(protocol, (stream, connection) => {
        if (this.#admit(protocol, connection)) channels.add(connection.remotePeer.toString(), streamSocket(stream));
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
      if (this.#admit(protocol, connection)) return answer(request, connection, signal);
      throw new Refusal('busy', `more than ${MAX_REQUESTS_PER_SECOND} requests in a second; try again later`);
    });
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
    const transport = streamTransport(protocol, (signal) => connect(peer, signal));
    const report = (event: Interaction) => onInteraction(peer, event);
    return sendRequest({ peer, protocol, bytes, options, transport, onInteraction: report });
  }

  #admit(protocol: string, { remotePeer }: Connection): boolean {
    return this.#rate.take(`${protocol} ${remotePeer}`);
  }
}
