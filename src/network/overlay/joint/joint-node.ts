import type { GossipSub } from '@libp2p/gossipsub';
import { type Identify, identify } from '@libp2p/identify';
import type { ConnectionGater, Libp2p, PrivateKey, StreamMiddleware } from '@libp2p/interface';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';
import { encryption } from '../peers/encryption.ts';
import { connectionSettings, everyFamily, gossipService, NODE_INFO } from '../peers/libp2p-node.ts';
import { MAX_PENDING_HANDSHAKES } from './handshake-gate.ts';
import { type AccountOf, countGossip, countStream } from './traffic/count-content.ts';
import { MAX_DIAL_MS } from './transport/dial.ts';
import { countingInbound, type SeatTransportOptions, seatTransport } from './transport/seat-transport.ts';

/** More than an agreement can have: 16 owners with 3 each. */
const MAX_SEATS = 64;
/** Open streams that the other end of a connection has started. */
const MAX_STREAMS_PER_CONNECTION = 64;
/** Bytes of one stream that may be under way or unread. At 50 ms between two owners, this allows 40 MB/s. */
const MAX_STREAM_WINDOW_BYTES = 2 * 1024 * 1024;

export type JointNode = Libp2p<{ identify: Identify; pubsub: GossipSub }>;

export interface JointNodeOptions extends SeatTransportOptions {
  readonly privateKey: PrivateKey;
  readonly listen: string;
  readonly gater: ConnectionGater;
  /** Full names of the gossip topics. Others are ignored. */
  readonly topics: readonly string[];
  /** Asked for each stream in both directions, also those of identify and gossip. */
  readonly allows: (peer: string, protocol: string) => boolean;
}

/** Creates the libp2p node that seats of other owners and buyers connect to. It has no DHT, and no protocol besides identify and gossip yet. */
export async function createJointNode(options: JointNodeOptions): Promise<JointNode> {
  const { privateKey, listen, gater, topics, allows, accountOf } = options;
  const node = await createLibp2p({
    start: false,
    privateKey,
    nodeInfo: NODE_INFO,
    // Identify would tell other owners the addresses of the pod.
    addresses: { listen: [...everyFamily([listen])], announceFilter: () => [] },
    transports: [seatTransport(options)],
    connectionEncrypters: [encryption()],
    streamMuxers: [
      yamux({
        maxInboundStreams: MAX_STREAMS_PER_CONNECTION,
        streamOptions: { maxStreamWindowSize: MAX_STREAM_WINDOW_BYTES, maxReadBufferLength: MAX_STREAM_WINDOW_BYTES },
      }),
    ],
    connectionGater: countingInbound(gater, accountOf),
    connectionManager: {
      ...connectionSettings,
      // HandshakeGate limits these. libp2p refuses new connections when its slots are taken, so that idle strangers would keep seats out.
      inboundConnectionThreshold: Number.MAX_SAFE_INTEGER,
      maxIncomingPendingConnections: 4 * MAX_PENDING_HANDSHAKES,
      // A dial that a firewall drops takes seconds, and must not delay the others.
      maxParallelDials: MAX_SEATS,
      // The transport limits each of its attempts.
      addressDialTimeout: MAX_DIAL_MS,
      dialTimeout: MAX_DIAL_MS,
    },
    // Hellos find silent peers, and keep the entries of NAT devices alive.
    connectionMonitor: { enabled: false },
    services: {
      guard: streamGuard(allows, accountOf),
      // Gossip learns from it which peers take part.
      identify: identify(),
      // An exposed seat may be the only link between the others, so it never removes one from its mesh.
      pubsub: gossipService(topics, { D: 4, Dlo: 4, Dhi: MAX_SEATS }),
    },
  });
  countGossip(node.services.pubsub, accountOf);
  return node;
}

/**
 * Puts a check and a counter before every protocol. `use` cannot do that: it is for one protocol, and libp2p appends the handler to its list with each
 * stream.
 */
const streamGuard =
  (allows: JointNodeOptions['allows'], accountOf: AccountOf) =>
  ({ registrar }: { readonly registrar: { getMiddleware(protocol: string): StreamMiddleware[] } }): object => {
    registrar.getMiddleware = (protocol) => [
      (stream, connection, next) => {
        const peer = connection.remotePeer.toString();
        if (!allows(peer, protocol)) throw new Error(`the peer may not use ${protocol}`);
        countStream(stream, protocol, accountOf(peer));
        next(stream, connection);
      },
    ];
    return {};
  };
