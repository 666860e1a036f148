import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import { basePeers } from '../pretrained/base-peers.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Service } from '../service.ts';
import { sourcesOf } from '../topology.ts';
import { BaseReplicas } from './base-replicas.ts';
import type { Chunks } from './build-chunks.ts';
import { Replicas } from './replicas.ts';
import { challengeRandomPeer } from './storage-challenges.ts';
import type { StoredVersions } from './stored-versions.ts';
import { sweepPace } from './sweep-pace.ts';

/** Holds the chunks that the charter places on this validator, and deletes those that nothing needs. */
export interface ReplicaService extends Service {
  readonly replicas: Replicas;
  readonly baseReplicas: BaseReplicas;
}

export interface ReplicasComponents
  extends Pick<
    ValidatorContext,
    'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours' | 'topology' | 'problems' | 'services'
  > {
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly stored: Pick<StoredVersions, 'kept' | 'selected'>;
  readonly bases: Pick<Bases, 'list' | 'isSettled'>;
}

export function buildReplicas(components: ReplicasComponents): ReplicaService {
  const { state, overlay, charter, roster, topology, neighbours, problems, services, world, log } = components;
  const { stored, bases } = components;
  const { holdings, fetcher } = components.chunks;
  const { chunks: store, reputation } = state;
  const { random, nonce } = world;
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
    kept: () => stored.kept(),
    selected: () => stored.selected(),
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
  return { replicas, baseReplicas, loops };
}
