import { REASONS } from '../../api/index.ts';
import { controllerOf } from '../../lib/kube/index.ts';
import { memoryText } from '../../ml/pipeline/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import type { ShardAssignment, Shortage } from './plan.ts';

/** The spec of the Model has no effect on a shard that a user has written. */
export const isOfModel = (shard: ModelShard): boolean => controllerOf(shard)?.kind === 'Model';

const replicasField = (shard: ModelShard): string =>
  isOfModel(shard) ? 'shards.replicas of the Model' : `spec.replicas of ModelShard ${shard.metadata.name}`;

/** Empty without a selector. */
function selectorFix({ metadata, spec }: ModelShard): string {
  const labels = Object.entries(spec.placement.nodeSelector ?? {}).map(([label, value]) => `${label}=${value}`);
  if (labels.length === 0) return '';
  return (
    ` Only validators on nodes that match spec.placement.nodeSelector of ModelShard ${metadata.name} count. ` +
    `Correct that field, or label the node of a validator: kubectl label --overwrite node NODE ${labels.join(' ')}`
  );
}

/** Fewer replicas do not help a shard that nobody can hold. */
function shortageFix(shard: ModelShard, candidates: number): string {
  if (candidates === 0)
    return (
      selectorFix(shard).trim() || 'Add validators, or see why those of the network take no shards: kubectl get vn'
    );
  return `Add validators, or lower ${replicasField(shard)}.${selectorFix(shard)}`;
}

/** Why a shard has too few holders, and the fix. */
export function describeShortage(
  {
    shard,
    model,
    assignment,
  }: { readonly shard: ModelShard; readonly model: Model | undefined; readonly assignment: ShardAssignment },
  shortage: Shortage,
): { readonly reason: 'CapacityExceeded' | 'UnderReplicated' | 'InsufficientMemory'; readonly message: string } {
  const { replicas } = shard.spec;
  if (shortage.of === 'validators') {
    return {
      reason: REASONS.UnderReplicated,
      message: `This shard needs ${replicas} validators to hold it, but only ${shortage.candidates} can. ${shortageFix(shard, shortage.candidates)}`,
    };
  }
  if (shortage.of === 'memory') {
    return {
      reason: REASONS.InsufficientMemory,
      message:
        `Its stage adds ${memoryText(shortage.bytes)} to a validator. Only ${assignment.wanted.length} of ${shortage.candidates} have that to spare, but ${replicas} are needed. ` +
        `Add validators, raise their resources.requests.memory and resources.limits.memory, or lower ${replicasField(shard)}.${selectorFix(shard)}`,
    };
  }
  const { bytes, candidates, fitting } = shortage;
  const base = model?.status?.pretrained?.base;
  const folder =
    base === undefined || model?.spec.pipeline !== undefined
      ? ''
      : ` Each validator also keeps the ${sizeText(base.bytes)} of the pretrained model.`;
  const replica = `Each replica takes ${sizeText(bytes)}, for all versions that are kept.${folder}`;
  const toDo = `Enlarge storage.size, add validators, or lower ${isOfModel(shard) ? 'shards.replicas' : replicasField(shard)} or versions.keep of the Model.`;
  return {
    reason: REASONS.CapacityExceeded,
    message: assignment.isPlaced
      ? `${replica} Only ${fitting} of ${candidates} validators have room for that, but ${replicas} are needed. ${toDo}${selectorFix(shard)}`
      : `${replica} The ${candidates} validators have no room for ${replicas} replicas of each of the ${shard.spec.of} shards. ` +
        `${toDo} Until then no validator is assigned these shards, and existing chunks stay where they are.${selectorFix(shard)}`,
  };
}

function sizeText(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
  const value = bytes / 1024 ** power;
  return `${power === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[power]}`;
}
