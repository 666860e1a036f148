import path from 'node:path';
import { systemClock } from '../../base/index.ts';
import { CHUNKS_PROTOCOL, ChunkFetcher, Holdings, MAX_CHUNKS_FRAME_BYTES, Swarm } from '../../chunks/index.ts';
import { KeptResults } from '../jobs/kept-results.ts';
import { SharedBlocks } from '../joint/shared-blocks.ts';
import type { Bases } from '../pretrained/bases.ts';
import { RetiredVersions } from '../receipts/retired-versions.ts';
import { reportChunks } from '../report/reporter.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { Versions } from '../versions/versions.ts';
import { roomForChunks } from '../volume/budget.ts';
import { BaseReplicas } from './base-replicas.ts';
import { Replicas } from './replicas.ts';

const second = 1000;
const mib = 1024 * 1024;

/** Limits for the channel of chunks with one peer: what it may send, and what may wait here to be sent to it. */
const CHANNEL = { frameTimeoutMs: 60 * second, maxFramesPerSecond: 20_000, maxBufferedBytes: 2 * mib };
/** A transfer without progress for this long is aborted. */
const STALL_MS = 10 * second;

/** The parts that store, fetch and send chunks of versions. */
export interface Chunks {
  readonly holdings: Holdings;
  readonly swarm: Swarm;
  readonly fetcher: ChunkFetcher;
  readonly replicas: Replicas;
  readonly baseReplicas: BaseReplicas;
  readonly results: KeptResults;
  readonly retired: RetiredVersions;
  readonly sharedBlocks: SharedBlocks;
}

export interface ChunksLinks {
  readonly versions: () => Pick<Versions, 'stored' | 'inUse'>;
  readonly bases: () => Bases;
  /** This validator holds more than it last reported. */
  readonly onHeld: () => void;
}

export function buildChunks(
  { options, state, overlay, roster, neighbours, settling, problems, world, log }: ValidatorContext,
  { versions, bases, onHeld }: ChunksLinks,
  opened: AsyncDisposableStack,
): Chunks {
  const { chunks: store, reputation } = state;
  const { random } = world;
  const holdings = new Holdings(store);
  opened.defer(() => holdings.close());
  const sharedBlocks = new SharedBlocks({
    charter: () => overlay.charter,
    holdings,
    embeddings: () => state.embeddings.inUse(),
  });
  const swarm = new Swarm({
    store,
    holdings,
    channels: (events) =>
      overlay.channels(CHUNKS_PROTOCOL, { ...CHANNEL, maxFrameBytes: MAX_CHUNKS_FRAME_BYTES, isJoint: true }, events),
    allowed: (peer, cid, version) => !roster.isOutsider(peer) || sharedBlocks.isSharedChunk(cid, version),
    isOutsider: roster.isOutsider,
    clock: systemClock,
    random,
    weight: (peer) => reputation.of(peer).score,
    stallMs: STALL_MS,
    onOutcome: (peer, outcome) => reputation.interaction(peer, outcome),
    onMisbehaviour: (peer, why, detail) => log.warn({ peer, why, detail }, 'a peer sent wrong bytes and is avoided'),
  });
  opened.defer(() => swarm.stop());
  opened.defer(holdings.listen(reportChunks(swarm, onHeld)));
  const fetcher = new ChunkFetcher({
    store,
    holdings,
    swarm,
    network: overlay,
    random,
    stallMs: STALL_MS,
    onFetched: onHeld,
  });
  const shared = {
    self: overlay.peerId,
    store,
    holdings,
    fetcher,
    neighbours,
    charter: () => overlay.charter,
    peers: roster.peers,
    problems,
  };
  const baseReplicas = new BaseReplicas({
    ...shared,
    bases,
    others: () => roster.others().map(({ peerId }) => peerId),
  });
  const results = new KeptResults({ ...shared, peers: roster.allPeers, log });
  const retired = new RetiredVersions({
    ...shared,
    kept: () => versions().stored.kept(),
    space: () => ({ capacity: state.volume.capacity, free: roomForChunks(state.volume.budget()) }),
    disk: world.disk,
    file: path.join(options.stateDir, 'retired-versions.cbor'),
    now: world.now,
    log,
  });
  const replicas = new Replicas({
    ...shared,
    peers: roster.allPeers,
    holdsAll: roster.isSeat,
    bases: baseReplicas,
    results,
    kept: () => versions().stored.kept(),
    selected: () => versions().stored.selected(),
    inUse: () => new Set([...versions().inUse(), ...retired.inUse(), ...(settling.current?.inUse() ?? [])]),
    log,
  });
  return { holdings, swarm, fetcher, replicas, baseReplicas, results, retired, sharedBlocks };
}
