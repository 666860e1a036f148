import { systemClock } from '../../lib/base/index.ts';
import { CHUNKS_PROTOCOL, ChunkFetcher, Holdings, MAX_CHUNKS_FRAME_BYTES, Swarm } from '../../network/chunks/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import { basePeers } from '../pretrained/base-peers.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Service } from '../service.ts';
import { sourcesOf } from '../topology.ts';
import { BaseReplicas } from './base-replicas.ts';
import { DhtAnnouncer, type DhtAnnouncerOptions } from './dht-announcer.ts';
import { Replicas } from './replicas.ts';
import { reportChunks } from './report-chunks.ts';
import { challengeRandomPeer } from './storage-challenges.ts';
import type { StoredVersions } from './stored-versions.ts';
import { sweepPace } from './sweep-pace.ts';

const second = 1000;
const mib = 1024 * 1024;

/** Limits for the channel of chunks with one peer: what it may send, and what may wait here to be sent to it. Three times that must exceed a chunk. */
const CHANNEL = { frameTimeoutMs: 60 * second, maxFramesPerSecond: 20_000, maxBufferedBytes: 3 * mib };
/** A transfer without progress for this long is aborted. */
const STALL_MS = 10 * second;

/** The parts that store, fetch and send chunks of versions. */
export interface Chunks extends Service {
  readonly holdings: Holdings;
  readonly swarm: Swarm;
  readonly fetcher: ChunkFetcher;
  readonly replicas: Replicas;
  readonly baseReplicas: BaseReplicas;
}

export interface ChunksLinks {
  readonly versions: () => { readonly stored: StoredVersions };
  readonly bases: () => Bases;
  readonly services: () => readonly Service[];
  /** This validator holds more than it last reported. */
  readonly onNews: () => void;
}

export function buildChunks(
  { state, overlay, charter, roster, topology, neighbours, problems, world, log }: ValidatorContext,
  { versions, bases, services, onNews }: ChunksLinks,
  opened: AsyncDisposableStack,
): Chunks {
  const { chunks: store, reputation } = state;
  const { random, nonce } = world;
  const holdings = new Holdings(store);
  opened.defer(() => holdings.close());
  const swarm = new Swarm({
    store,
    holdings,
    channels: (events) =>
      overlay.channels(CHUNKS_PROTOCOL, { ...CHANNEL, maxFrameBytes: MAX_CHUNKS_FRAME_BYTES, isJoint: true }, events),
    allowed: (peer, cid, version) => topology().mayRead(peer, { kind: 'chunk', cid, version }),
    isOutsider: roster.isOutsider,
    clock: systemClock,
    random,
    weight: (peer) => reputation.of(peer).score,
    stallMs: STALL_MS,
    onOutcome: (peer, outcome) => reputation.interaction(peer, outcome),
    onMisbehaviour: (peer, why, detail) => log.warn({ peer, why, detail }, 'a peer sent wrong bytes and is avoided'),
  });
  opened.defer(() => swarm.stop());
  opened.defer(holdings.listen(reportChunks(swarm, onNews)));
  const fetcher = new ChunkFetcher({
    store,
    holdings,
    swarm,
    network: overlay,
    random,
    stallMs: STALL_MS,
    onFetched: onNews,
  });
  const shared = {
    self: overlay.peerId,
    store,
    holdings,
    fetcher,
    neighbours,
    charter,
    peers: roster.withServers.peers,
    problems,
  };
  const baseReplicas = new BaseReplicas({
    ...shared,
    bases,
    ask: basePeers(overlay),
  });
  const replicas = new Replicas({
    ...shared,
    peers: () => sourcesOf(topology(), roster),
    holdsAll: (uid) =>
      topology().isRelay() ||
      (roster.self() === undefined && keptModels({ charter, roster }).some((model) => model.uid === uid)),
    maySkip: (uid) => roster.trainersOf(uid).self() === undefined,
    bases: baseReplicas,
    kept: () => versions().stored.kept(),
    selected: () => versions().stored.selected(),
    inUse() {
      const all = services().map((service) => (service.blocksInUse ? service.blocksInUse() : []));
      return all.every((blocks) => blocks !== undefined) ? new Set(all.flatMap((blocks) => [...blocks])) : undefined;
    },
    log,
  });
  const challenged = { overlay, store, holdings, neighbours, peers: roster.peers, reputation, random, nonce };
  const challenge = (until: AbortSignal) => challengeRandomPeer(challenged, until);
  const isSweepDue = sweepPace(store);
  const syncBases = (until: AbortSignal) => isSweepDue() && baseReplicas.sync(until);
  const loops: Service['loops'] = [
    { what: 'fetch or delete chunks as the charter places them', everyMs: 1_000, run: (until) => replicas.sync(until) },
    { what: 'hold the chunks of pretrained models', everyMs: 1_000, run: syncBases },
    { what: 'challenge the storage of a neighbour', everyMs: 5_000, run: challenge },
  ];
  return { holdings, swarm, fetcher, replicas, baseReplicas, loops };
}

export function buildAnnouncer(
  { overlay, charter, roster: { validators }, state }: ValidatorContext,
  { holdings }: Chunks,
  links: Pick<DhtAnnouncerOptions, 'tasks' | 'versions' | 'bases' | 'wanted'>,
): Service {
  const embeddings = () => state.embeddings.sets();
  const announcer = new DhtAnnouncer({
    ...links,
    overlay,
    charter,
    validators,
    embeddings,
    holdings,
    store: state.chunks,
  });
  return { loops: [{ what: 'announce in the DHT what is here', everyMs: 5_000, run: () => announcer.sync() }] };
}
