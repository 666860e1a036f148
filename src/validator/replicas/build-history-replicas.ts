import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import { sourcesOf } from '../topology.ts';
import { roomForHistory } from '../volume/budget.ts';
import { headroomOf } from '../volume/history-room.ts';
import type { Chunks } from './build-chunks.ts';
import { HistoryReplicas, type HistoryReplicasOptions } from './history-replicas.ts';
import type { EarlierVersion, StoredVersions } from './stored-versions.ts';

export interface HistoryReplicasComponents
  extends Pick<
    ValidatorContext,
    'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours' | 'topology' | 'problems' | 'metrics'
  > {
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly stored: HistoryReplicasOptions['stored'] & Pick<StoredVersions, 'newest'>;
}

export function buildHistoryReplicas(
  components: HistoryReplicasComponents,
  holdsAll: HistoryReplicasOptions['holdsAll'],
): HistoryReplicas {
  const { world, log, state, overlay, charter, roster, neighbours, topology, problems, metrics, stored } = components;
  const { volume, certificates } = state;
  const nameOf = (uid: string): string => charter()?.models.find((model) => model.uid === uid)?.name ?? uid;
  const fieldsOf = ({ model, age, cid }: EarlierVersion) => ({ model: nameOf(model), age, version: cid.toString() });
  return new HistoryReplicas({
    ...components.chunks,
    self: overlay.peerId,
    stored,
    neighbours,
    charter,
    peers: () => sourcesOf(topology(), roster),
    hasValidators: () => roster.validators().length > 0,
    holdsAll,
    room(heldBytes) {
      volume.historyBytes = heldBytes;
      metrics.historyBytes.set(heldBytes);
      const bytes = roomForHistory(volume.budget());
      const sizes = keptModels(components).map(({ uid }) => stored.newest(uid)?.manifest.bytes ?? 0);
      // The size of a Model's first version is not known before. Nothing is given up for a write that would not fit anyway.
      const refused = problems.refusedBytes().filter((needed) => needed <= bytes);
      return { bytes, headroom: Math.max(headroomOf(sizes, roster.self() !== undefined), ...refused) };
    },
    onGivenUp(version) {
      metrics.givenUpVersions.inc({ model: nameOf(version.model) });
      log.warn(fieldsOf(version), 'an earlier version is given up here to keep room on the volume; raise storage.size');
    },
    async onLost(version) {
      log.warn(fieldsOf(version), 'no validator has all chunks of an earlier version any more; it leaves the history');
      await certificates.remove(version.model, version.cid.toString());
    },
    monotonic: world.monotonic,
    log,
  });
}
