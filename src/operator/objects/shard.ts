/** What the status of a ModelShard says about its copies. */
import { findVersion, type HolderState, isVersionNumber, type ModelShardStatus } from '../../api/index.ts';
import type { Model, ModelShard } from '../kinds.ts';

export type Holder = NonNullable<ModelShardStatus['holders']>[number];

/** Whether the shard has chunks, which it gets with the first certified version. */
export const isCertified = ({ status }: ModelShard): boolean =>
  status?.versionCid !== undefined && (status.chunks ?? 0) + (status.retainedChunks ?? 0) > 0;

/** Whether it has chunks beside those of a pretrained base, which can be downloaded again. */
export const hasTrainedChunks = ({ status }: ModelShard): boolean =>
  (status?.chunks ?? 0) + (status?.retainedChunks ?? 0) > (status?.base?.chunks ?? 0);

/**
 * The CID of the version that a shard names by its number; undefined if it names none, or one that is not stored. The shard's own status remembers
 * it, since the Model no longer lists a version that only this shard keeps.
 */
export function numberedCidOf({ spec, status }: ModelShard, model: Model | undefined): string | undefined {
  const name = spec.versionCid;
  if (name === undefined || !isVersionNumber(name)) return undefined;
  const recorded = status?.versionAge === Number(name) ? status.versionCid : undefined;
  return recorded ?? findVersion(model?.status, name)?.cid;
}

const WAITING: ReadonlySet<HolderState> = new Set(['Draining', 'Lost', 'Corrupt']);

/** Whether the validator should keep its copy. */
export const isWanted = ({ state }: Pick<Holder, 'state'>): boolean => !WAITING.has(state);
