import type { Logger } from 'pino';
import type { Charter, CharterStore, SignedCharter } from '../membership/index.ts';
import type { PeerRole, RequestOptions } from '../protocol/index.ts';
import type { Report } from './gossip/messages.ts';
import type { TrafficMeter } from './joint/traffic/meter.ts';

/** Gossip topics: reports of validators, and votes on versions. */
export type Topic = keyof Spoken;

/** What subscribers of each topic get: decoded reports, and votes as bytes. */
export interface Spoken {
  readonly reports: Report;
  readonly votes: Uint8Array;
}

/** How one exchange with a peer ended, for the `interactions` part of its reputation. */
export type Interaction = 'ok' | 'malformed' | 'timeout' | 'refused' | 'oversize';

/** Options of an overlay. */
export interface OverlayOptions {
  /** `namespace/network`. */
  readonly network: string;
  /** Private key in libp2p's protobuf format, see `generateIdentity`. */
  readonly identity: Uint8Array;
  /** Peer id of the authority, whose key signs charters. */
  readonly authority: string;
  /** Multiaddrs to listen on. Empty: this peer only dials, as the operator does. */
  readonly listen: readonly string[];
  /** Port for direct channels. Default: the port of the first address in `listen`, plus one. */
  readonly directPort?: number | undefined;
  /** Multiaddr on which the joint node listens while this peer is a seat, or serves buyers. Absent: it does neither. */
  readonly jointListen?: string | undefined;
  /** Folder with the files of `PROXY_FILES`, by which a seat reaches other owners. It need not exist. */
  readonly proxyFolder?: string | undefined;
  /** Counts what a seat exchanges with other owners. */
  readonly traffic?: TrafficMeter | undefined;
  readonly charters: CharterStore;
  /** If true, `start()` does not apply the stored charter, and so the overlay admits nobody until `loadStoredCharter()`. */
  readonly defersStoredCharter?: boolean;
  readonly log: Logger;
  /** Unix milliseconds. Default: Date.now. */
  readonly clock?: () => number;
  /** 0 <= x < 1. Default: Math.random. */
  readonly random?: () => number;
}

/** Answers one request. The peer gets the code and message of a thrown `Refusal`; of other errors it learns only that the request failed. */
export type RequestHandler = (request: Uint8Array, from: string, signal: AbortSignal) => Promise<Uint8Array>;

/** Gives the parts of a reply, which must not be empty. `signal` is aborted when the peer has left, or the last part is sent. */
export type StreamedHandler = (request: Uint8Array, from: string, signal: AbortSignal) => AsyncIterable<Uint8Array>;

/** The limits of a protocol with streamed replies, for both sides. */
export interface StreamedOptions {
  /** For the request, for a part, and for the parts that wait to be sent or read. */
  readonly maxBytes: number;
  /** Longest silence of the other side. A handler may take longer, since heartbeats are sent for it. */
  readonly idleTimeoutMs: number;
}

export interface HandleOptions {
  readonly maxRequestBytes: number;
  /** Deadline for reading the request, handling it and sending the reply. */
  readonly timeoutMs: number;
  /** Requests of one peer that are answered at the same time. More are refused as `busy`. Default: 16. */
  readonly maxConcurrentPerPeer?: number;
  /**
   * For protocols with many requests: they are sent over direct channels, where possible. Set it up before `start()`. Replies may then not be larger than
   * `maxRequestBytes`.
   */
  readonly isFrequent?: boolean;
  /** Seats of other owners may use the protocol too. */
  readonly isJoint?: boolean;
  /** The protocol is for the peers that the charter's jobs name, on the joint node, and for nobody else. */
  readonly isForBuyers?: boolean;
}

export interface ChannelOptions {
  readonly maxFrameBytes: number;
  /** Longest time from the first byte of a frame to its last. */
  readonly frameTimeoutMs: number;
  /** Frames that are read from one peer in a second. More have to wait. */
  readonly maxFramesPerSecond: number;
  /** `send` returns false when more bytes than this wait for one peer (at least what its socket buffers). At four times as much the channel is closed. */
  readonly maxBufferedBytes: number;
  /** Seats of other owners may use the protocol too. */
  readonly isJoint?: boolean;
}

/** Events of the channels of a protocol. */
export interface ChannelEvents {
  /** A frame from a member. If this throws, the channel is closed and the frame counts as malformed. */
  readonly onFrame: (peer: string, frame: Uint8Array) => void;
  /** There is room for more frames after `send` returned false. May also be called without that. */
  readonly onDrain: (peer: string) => void;
  /** The channel is closed, and frames that were not sent are lost. The next `send` opens a new one. */
  readonly onClosed: (peer: string) => void;
  /** Memory for a frame that arrives in pieces. All of it is overwritten. Default: new memory. */
  readonly allocate?: ((length: number) => Uint8Array) | undefined;
}

/** Sends frames of one protocol to members, over one long-lived direct channel for each. */
export interface Channels {
  /**
   * Send one frame to a member. A channel is opened if there is none.
   * @param onWritten the memory of the parts may be used again. Not called if the channel is closed before
   * @returns whether there is room for more; if not, wait for `onDrain` before you send large frames
   */
  send(peer: string, parts: readonly Uint8Array[], onWritten?: () => void): boolean;
  /** Open a channel if there is none. A peer that cannot be dialed does this, so that others can send to it. */
  open(peer: string): void;
  /** Whether a channel to the peer is open. */
  isOpen(peer: string): boolean;
  /** Close the channel to a peer, if there is one. */
  close(peer: string, reason: Error): void;
}

export type { RequestOptions };

/** What a seat knows of its link to a seat of another owner. */
export interface ForeignSeat {
  readonly peerId: string;
  readonly owner: string;
  readonly isConnected: boolean;
  /** Unix milliseconds of its last message, also one that another seat passed on. Absent if none came since the start. */
  readonly lastContact?: number;
  /** Why it is not connected, and how to fix that. */
  readonly problem?: string;
}

/** The peer-to-peer layer of one network. On a seat of a joint network, peers, requests, channels and votes include the seats of other owners. */
export interface Overlay {
  readonly peerId: string;
  readonly charter: Charter | undefined;
  /** Whether the active charter is stored, so that it applies after a restart too. */
  readonly isCharterSaved: boolean;
  /** Multiaddrs that it listens on, with the real port. Empty before `start()`. */
  readonly addresses: readonly string[];
  start(): Promise<void>;
  stop(): Promise<void>;
  /**
   * Verify, apply and store a charter, disconnect removed members, and tell the other peers.
   * @throws InvalidCharterError
   */
  adopt(signed: SignedCharter): Promise<'adopted' | 'known' | 'older'>;
  /** Apply the stored charter, if there is a valid one. See {@link OverlayOptions.defersStoredCharter}. */
  loadStoredCharter(): Promise<void>;
  /** Called after each new charter. Returns a function that unsubscribes. */
  onCharter(f: (charter: Charter) => void): () => void;
  /** Peer ids of members that are connected and have said hello. */
  peers(): readonly string[];
  /** Called when `peers()` changes. */
  onPeers(f: (peers: readonly string[]) => void): () => void;
  /** Publish a message. It is no error when no peer is connected. @throws RangeError when it has 16 KiB or more */
  publish(topic: Topic, bytes: Uint8Array): Promise<void>;
  /** Publish a report to the seats of a joint network; `publish` never sends one to other owners. Does nothing unless this peer is a seat. */
  publishJointReport(bytes: Uint8Array): Promise<void>;
  /** The seats of other owners. Empty unless this peer is a seat. */
  foreignSeats(): readonly ForeignSeat[];
  /** Listen to a topic. `from` is the verified signer, who is a member. Own messages are left out. */
  subscribe<T extends Topic>(topic: T, f: (payload: Spoken[T], from: string) => void): () => void;
  /** What a peer is to this one; undefined unless it is a current member or a seat of another owner. */
  roleOf(peer: string): PeerRole | undefined;
  /** Answer the requests of a protocol as bytes. Murmuration's own protocols are declared, and answered with `serve`, which calls this. */
  handle(protocol: string, options: HandleOptions, f: RequestHandler): void;
  /** Use channels for a protocol. Call it before `start()`. */
  channels(protocol: string, options: ChannelOptions, events: ChannelEvents): Channels;
  /** Send a request to a member, and connect to it if needed. @throws RequestError */
  request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  /** As `handle`, for replies that come in parts and have no deadline. Other owners cannot use them. */
  handleStreamed(protocol: string, options: StreamedOptions, f: StreamedHandler): void;
  /** The parts of such a reply. @throws RequestError, with the code `unsupported` if the peer lacks the protocol */
  requestStreamed(
    peer: string,
    protocol: string,
    bytes: Uint8Array,
    options: StreamedOptions & { readonly signal: AbortSignal },
  ): AsyncGenerator<Uint8Array>;
  /** Connect to an address. The peer there must be a member. */
  dial(address: string): Promise<void>;
  /**
   * Announce in the DHT that this peer provides `key` (see `providerKey`), and repeat it until `withhold` or `stop`. With more than
   * `MAX_PROVIDED_KEYS` the oldest key is withheld. Never rejects: a failed announcement is repeated later.
   */
  provide(key: string): Promise<void>;
  /** Stop announcing a key. Records that other peers store expire within minutes. */
  withhold(key: string): Promise<void>;
  /** Members that announced `key`. This is only their claim: ask them to verify it. */
  findProviders(key: string, signal: AbortSignal): Promise<readonly string[]>;
  onInteraction(f: (peer: string, event: Interaction) => void): () => void;
}

/** What requests and channels need of the peer that they belong to. */
export interface PeerLinks {
  readonly isMember: (peer: string) => boolean;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
}
