/** What the status of a ModelShard says about its copies. */
import type { HolderState, ModelShardStatus } from '../../api/index.ts';
import type { ModelShard } from '../kinds.ts';

export type Holder = NonNullable<ModelShardStatus['holders']>[number];

/** Whether the shard has chunks, which it gets with the first certified version. */
export const isCertified = ({ status }: ModelShard): boolean =>
  status?.versionCid !== undefined && (status.chunks ?? 0) + (status.retainedChunks ?? 0) > 0;

const WAITING: ReadonlySet<HolderState> = new Set(['Draining', 'Lost', 'Corrupt']);

/** Whether the validator should keep its copy. */
export const isWanted = ({ state }: Pick<Holder, 'state'>): boolean => !WAITING.has(state);
