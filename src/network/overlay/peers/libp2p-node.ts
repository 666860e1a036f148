import { type GossipSub, type GossipsubOpts, gossipsub, StrictSign } from '@libp2p/gossipsub';
import { type Identify, identify } from '@libp2p/identify';
import type { ConnectionGater, Libp2p, PrivateKey } from '@libp2p/interface';
import { type KadDHT, kadDHT } from '@libp2p/kad-dht';
import { type Ping, ping } from '@libp2p/ping';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import type { Multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { RecordStore } from '../dht/record-store.ts';
import { encryption } from './encryption.ts';

const second = 1000;
const minute = 60 * second;
const mib = 1024 * 1024;

/** Protocol name of the DHT, so that it never joins another DHT. */
const kadProtocol = '/murmuration/kad/1.0.0';

/** How long provider records are valid. Short, because peers come and go with their pods. */
export const PROVIDER_VALIDITY_MS = 15 * minute;

export const NODE_INFO = { name: 'murmuration', userAgent: 'murmuration' } as const;

export const connectionSettings = {
  // The default of 5 per second and IP is too low for fleets behind one address (hostNetwork, SNAT, tests).
  inboundConnectionThreshold: 64,
  maxIncomingPendingConnections: 64,
  maxConnections: 1000,
  // The default is 10 s. Dials to other members should not wait that long for one.
  dialTimeout: 8 * second,
  addressDialTimeout: 5 * second,
  inboundUpgradeTimeout: 8 * second,
  // Many Noise handshakes at the same time block a small machine for seconds.
  maxParallelDials: 8,
  // PeerKeeper reconnects, with the addresses of the charter.
  reconnectRetries: 0,
} as const;

export type OverlayNode = Libp2p<{ identify: Identify; ping: Ping; pubsub: GossipSub; dht: KadDHT }>;

export interface NodeOptions {
  readonly privateKey: PrivateKey;
  readonly listen: readonly string[];
  readonly gater: ConnectionGater;
  /** Addresses of a member in the charter; none when the peer is not a member or only dials. */
  readonly addressesOf: (peer: string) => Multiaddr[];
  /** Full names of the gossip topics. Others are ignored. */
  readonly topics: readonly string[];
}

/** Creates the libp2p node. Each setting that differs from the default has its reason beside it. */
export async function createNode(options: NodeOptions): Promise<OverlayNode> {
  return createLibp2p({
    start: false,
    privateKey: options.privateKey,
    datastore: new RecordStore(),
    nodeInfo: NODE_INFO,
    addresses: { listen: [...everyFamily(options.listen)] },
    transports: [tcp()],
    connectionEncrypters: [encryption()],
    streamMuxers: [yamux()],
    connectionGater: options.gater,
    connectionManager: connectionSettings,
    // The overlay checks silent peers itself. Pings to all peers would cost more than all other messages.
    connectionMonitor: { enabled: false },
    services: {
      identify: identify(),
      ping: ping(),
      pubsub: gossipService(options.topics, options.listen.length === 0 ? listener : {}),
      dht: kadDHT({
        protocol: kadProtocol,
        // Pods have no public addresses, and by default a peer becomes a server only when it has one.
        clientMode: false,
        // The gater removes addresses that peers announce, and the DHT ignores peers without addresses.
        peerInfoMapper: (info) => ({ ...info, multiaddrs: options.addressesOf(info.id.toString()) }),
        allowQueryWithZeroPeers: true,
        // Members come from the charter, so there is little to find by this query. The default is 5 minutes.
        querySelfInterval: 60 * minute,
        reprovide: { validity: PROVIDER_VALIDITY_MS, threshold: PROVIDER_VALIDITY_MS / 3, interval: minute },
      }),
    },
  });
}

/** Signed gossip on some topics. @param mesh settings that replace those for a validator */
export function gossipService(topics: readonly string[], mesh: Partial<GossipsubOpts>): ReturnType<typeof gossipsub> {
  return gossipsub({
    globalSignaturePolicy: StrictSign,
    allowedTopics: [...topics],
    allowPublishToZeroTopicPeers: true,
    // Enough for several messages of 16 KiB. The default is 4 MiB.
    maxInboundDataLength: mib,
    maxOutboundBufferSize: 8 * mib,
    // Without this, the signature of every copy of a message is verified again.
    fastMsgIdFn,
    // Receiving a second copy costs less than telling others not to send it.
    idontwantMinDataSize: Number.POSITIVE_INFINITY,
    // A peer publishes to all its connections, so few relays are needed to reach the others.
    D: 3,
    Dlo: 2,
    Dhi: 4,
    Dout: 1,
    Dscore: 2,
    ...mesh,
    scoreParams: {
      // Validators may share an IP address. By default, more than 10 of them would be removed from the mesh.
      IPColocationFactorWeight: 0,
      topics: Object.fromEntries(topics.map((topic) => [topic, topicScore])),
    },
  });
}

/**
 * Adds the other IP family to addresses that mean all of the machine, since a cluster may use IPv4, IPv6 or both. If the machine
 * has no IPv6, libp2p goes on with IPv4. Port 0 stays as it is: each family would get another port.
 */
export function everyFamily(listen: readonly string[]): readonly string[] {
  const all = listen.flatMap((address) => {
    const port = /^\/ip(?:4\/0\.0\.0\.0|6\/::)(\/tcp\/[1-9]\d*)$/.exec(address)?.[1];
    return port === undefined ? [address] : [`/ip4/0.0.0.0${port}`, `/ip6/::${port}`];
  });
  return [...new Set(all)];
}

/**
 * Gossip settings of a peer that cannot be dialed (the operator). It gets messages from one neighbour and relays none. The other neighbours
 * offer it missing messages at each heartbeat (IHAVE).
 */
const listener = {
  D: 1,
  Dlo: 1,
  Dhi: 2,
  Dout: 0,
  Dscore: 1,
  // Messages are relayed after the application has accepted them, which it never does here.
  asyncValidation: true,
} as const;

/** Identifies a message by its sender and signature, so that nobody can make a different message pass for a copy. */
function fastMsgIdFn({ from, signature }: { readonly from?: Uint8Array; readonly signature?: Uint8Array }): string {
  return Buffer.concat([from ?? new Uint8Array(), signature ?? new Uint8Array()]).toString('latin1');
}

/** Only invalid messages lower the score. Topics have few messages, so too few of them must not. */
const topicScore = {
  topicWeight: 1,
  timeInMeshWeight: 0.01,
  timeInMeshQuantum: second,
  timeInMeshCap: 100,
  firstMessageDeliveriesWeight: 0.1,
  firstMessageDeliveriesDecay: 0.9,
  firstMessageDeliveriesCap: 100,
  meshMessageDeliveriesWeight: 0,
  meshMessageDeliveriesDecay: 0.5,
  meshMessageDeliveriesCap: 1,
  meshMessageDeliveriesThreshold: 1,
  meshMessageDeliveriesWindow: 10,
  meshMessageDeliveriesActivation: 5 * second,
  meshFailurePenaltyWeight: 0,
  meshFailurePenaltyDecay: 0.5,
  invalidMessageDeliveriesWeight: -5,
  invalidMessageDeliveriesDecay: 0.9,
} as const;
