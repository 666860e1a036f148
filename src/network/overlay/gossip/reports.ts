import type { Member } from '../../membership/index.ts';
import { type ChannelProtocol, only } from '../../protocol/index.ts';
import { MAX_GOSSIP_BYTES } from '../limits.ts';
import { MAX_FULL_MESH_PEERS } from '../peers/choose-neighbours.ts';
import type { ChannelEvents, Channels } from '../types.ts';
import { decodeReport, type Report } from './messages.ts';

const kib = 1024;
const second = 1000;

/** Reports are small and sent every few seconds. One that cannot be sent soon is outdated. */
export const REPORT_PROTOCOL: ChannelProtocol = {
  id: '/murmuration/report/1.0.0',
  callers: only(['validator', 'server', 'operator'], 'users may not send reports'),
  maxFrameBytes: MAX_GOSSIP_BYTES,
  frameTimeoutMs: 10 * second,
  maxFramesPerSecond: 32,
  maxBufferedBytes: 64 * kib,
};

/** How often a report is also sent by gossip when some members have no direct channel: every third in small networks, where that is rare, else every second. */
const gossipEvery = { small: 3, large: 2 } as const;

export interface ReportsOptions {
  readonly self: string;
  readonly channels: (events: ChannelEvents) => Channels;
  readonly gossip: (bytes: Uint8Array) => Promise<void>;
  /** Connected members. */
  readonly peers: () => Iterable<string>;
  readonly members: () => readonly Member[];
  readonly onReport: (report: Report, from: string) => void;
}

/**
 * Sends reports directly to connected peers over direct channels, without signatures or relaying. Some of them also go by gossip, for members
 * that are not connected.
 */
export class Reports {
  readonly #options: ReportsOptions;
  readonly #channels: Channels;
  #published = 0;

  constructor(options: ReportsOptions) {
    this.#options = options;
    this.#channels = options.channels({
      onFrame: (peer, frame) => options.onReport(decodeReport(frame), peer),
      onDrain: () => undefined,
      onClosed: () => undefined,
    });
  }

  /** Open direct channels to all peers. A peer that cannot be dialed does this to get their reports. */
  listen(): void {
    for (const peer of this.#options.peers()) this.#channels.open(peer);
  }

  async publish(bytes: Uint8Array): Promise<void> {
    const { self, peers, members, gossip } = this.#options;
    for (const peer of peers()) this.#channels.send(peer, [bytes]);
    const others = members().filter(({ peerId, role }) => peerId !== self && role !== 'user');
    if (others.every(({ peerId }) => this.#channels.isOpen(peerId))) return;
    const every = others.length > MAX_FULL_MESH_PEERS ? gossipEvery.large : gossipEvery.small;
    if (this.#published % every === 0) await gossip(bytes);
    this.#published += 1;
  }
}
