import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import { basePeers } from '../pretrained/base-peers.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Service } from '../service.ts';
import { sourcesOf } from '../topology.ts';
import { BaseReplicas } from './base-replicas.ts';
import { buildHistoryReplicas, type HistoryReplicasComponents } from './build-history-replicas.ts';
import type { HistoryReplicas } from './history-replicas.ts';
import { Replicas } from './replicas.ts';
import { storageChallenges } from './storage-challenges.ts';
import type { StoredVersions } from './stored-versions.ts';
import { sweepPace } from './sweep-pace.ts';

/** Holds the chunks that the charter places on this validator, and deletes those that nothing needs. */
export interface ReplicaService extends Service {
  readonly replicas: Replicas;
  readonly baseReplicas: BaseReplicas;
  readonly historyReplicas: HistoryReplicas;
}

export interface ReplicasComponents extends HistoryReplicasComponents, Pick<ValidatorContext, 'services'> {
  readonly stored: HistoryReplicasComponents['stored'] & Pick<StoredVersions, 'kept' | 'selected'>;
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
  const holdsAll = (uid: string): boolean =>
    topology().isRelay() ||
    (roster.self() === undefined && keptModels({ charter, roster }).some((model) => model.uid === uid));
  const historyReplicas = buildHistoryReplicas(components, holdsAll);
  const replicas = new Replicas({
    ...shared,
    peers: () => sourcesOf(topology(), roster),
    holdsAll,
    history: () => historyReplicas.list(),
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
  const challenge = storageChallenges(challenged);
  const isSweepDue = sweepPace(store);
  const syncBases = (until: AbortSignal) => isSweepDue() && baseReplicas.sync(until);
  const makeRoom = async (): Promise<void> => {
    if (historyReplicas.review()) await replicas.drop();
  };
  state.volume.makeRoom = makeRoom;
  const syncHistory = async (): Promise<void> => {
    await makeRoom();
    void historyReplicas.sync();
  };
  const loops: Service['loops'] = [
    { what: 'fetch or delete chunks as the charter places them', everyMs: 1_000, run: (until) => replicas.sync(until) },
    { what: 'hold the chunks of pretrained models', everyMs: 1_000, run: syncBases },
    { what: 'hold earlier versions', everyMs: 1_000, run: syncHistory },
    { what: 'challenge the storage of a neighbour', everyMs: 5_000, idleEveryMs: 60_000, run: challenge },
  ];
  return {
    replicas,
    baseReplicas,
    historyReplicas,
    loops,
    report: () => ({ keepsHistory: true }),
    modelReport({ uid }) {
      const givenUp = historyReplicas.list().flatMap((one) => (one.model === uid && one.isGivenUp ? one.age : []));
      return givenUp.length === 0 ? {} : { givenUp };
    },
    stop: () => historyReplicas.stop(),
  };
}
