/** Into which shards a Model is divided. Pure. */
import { type LayerRange, MAX_STAGES, REASONS } from '../../api/index.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import { divideLayers, fewestStages, fewestStoredStages, sharedLayersOf } from '../../ml/pipeline/index.ts';
import type { Model, ModelShard, ValidatorNode } from '../kinds.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { driverMemoryOf, memoryLimitOf } from '../shard/stage-memory.ts';

export interface DivisionWorld {
  readonly model: Model;
  readonly shards: readonly ModelShard[];
  /** Of the network. */
  readonly nodes: readonly ValidatorNode[];
  readonly models: readonly Model[];
}

/** The number of shards that a Model has now. */
export const shardCountOf = ({ spec }: Model, shards: readonly ModelShard[]): number =>
  spec.pipeline === undefined
    ? spec.shards.count
    : Math.max(1, ...shards.map((one) => (one.spec.layers ? one.spec.of : 0)));

/** The layers of each stage; undefined for a Model without a pipeline, and none while the sizes of its layers are not known. */
export function stagesOf(world: DivisionWorld): readonly LayerRange[] | undefined {
  const { spec, status } = world.model;
  if (spec.pipeline === undefined) return undefined;
  const sizes = status?.pretrained?.base?.sizes;
  if (sizes === undefined || tooFewLayers(world.model).length > 0) return [];
  const { stages } = spec.pipeline;
  if (typeof stages === 'number') return divideLayers(spec, sizes, stages);
  const room = Math.max(...world.nodes.map(memoryLimitOf)) - driverMemoryOf(world.models);
  const smallest = Math.min(...world.nodes.map(memoryLimitOf)) - driverMemoryOf(world.models);
  const fewest = fewestStages(spec, sizes, smallest) ?? fewestStages(spec, sizes, room) ?? 1;
  // Another division interrupts the answers, so stages that fit are never joined.
  const count = Math.max(fewest, fewestOnVolumes(world), shardCountOf(world.model, world.shards));
  return divideLayers(spec, sizes, Math.min(count, MAX_STAGES, sharedLayersOf(spec, sizes)));
}

/** Volumes do not shrink, so they count only until the stages are stored. More stages than validators would save no room. */
function fewestOnVolumes({ model: { spec, status }, shards, nodes }: DivisionWorld): number {
  const base = status?.pretrained?.base;
  if (!base?.sizes || shards.some((shard) => shard.spec.layers && shard.status?.replicatedCid)) return 1;
  const smallest = Math.min(...nodes.map((node) => parseQuantity(node.spec.storage.size)));
  return Math.min(nodes.length, fewestStoredStages(spec, { ...base, sizes: base.sizes }, smallest) ?? 1);
}

/** The refusal of a pipeline with more stages than layers. */
export function tooFewLayers({ spec, status }: Model): readonly Refusal[] {
  const sizes = status?.pretrained?.base?.sizes;
  if (spec.pipeline === undefined || sizes === undefined) return [];
  const { stages, split } = spec.pipeline;
  const most = sharedLayersOf(spec, sizes);
  if (most >= (typeof stages === 'number' ? stages : 1)) return [];
  const fix = most === 0 ? 'without pipeline.split' : `with at most ${most} as pipeline.stages`;
  const kept = split === true ? ', of which pipeline.split keeps two out of the stages' : '';
  const message = `The pretrained model has only ${sizes.layers} layers${kept}. Create the Model again ${fix}.`;
  return [{ reason: REASONS.SpecInvalid, message }];
}
