import { API_VERSION, LABELS, type LayerRange, ordinalOf, shardName } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { UNENCODABLE } from '../../lib/codec/index.ts';
import { controllerOf, type Existing, type KubeObject, ownerReference } from '../../lib/kube/index.ts';
import { MAX_CHARTER_MODELS } from '../../network/membership/index.ts';
import { type Model, ModelShard } from '../kinds.ts';
import { isManaged, managed } from '../labels.ts';
import type { Action } from '../reconcile/action.ts';
import { adoption, deletion } from '../reconcile/action.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { charterBytesOf, fittingModels, MAX_MODELS_BYTES, type RoomRule } from './charter-room.ts';

/** A Model and its shards at one moment. */
export interface ModelShards {
  readonly model: Existing<Model>;
  /** Every ModelShard of the namespace that names the model. */
  readonly shards: readonly Existing<ModelShard>[];
  readonly namespaceTerminating: boolean;
  /** Only servers run it, and each has all files. */
  readonly hasNoShards?: boolean;
  /** With a pipeline: the layers of each shard. */
  readonly stages?: readonly LayerRange[] | undefined;
}

/**
 * Creates a ModelShard for each part that versions are divided into. If the number of parts changes, shards are deleted and
 * created again, since each now stands for other chunks. Shards that a user created are not changed.
 */
export function planModel({
  model,
  shards,
  namespaceTerminating,
  stages,
  hasNoShards,
}: ModelShards): readonly Action[] {
  if (model.metadata.deletionTimestamp !== undefined || namespaceTerminating) return [];
  // A status that was lost must not take the stages with it.
  if (stages?.length === 0) return [];
  const count = hasNoShards ? 0 : (stages?.length ?? model.spec.shards.count);
  const mine = shards.filter((shard) => controllerOf(shard)?.uid === model.metadata.uid);
  const actions: Action[] = [];
  for (let index = 0; index < count; index++) {
    const wanted = buildShard(model, index, count, stages?.[index]);
    const there = shards.find(({ metadata }) => metadata.name === wanted.metadata.name);
    if (there === undefined) actions.push({ do: 'apply', kind: ModelShard, object: wanted });
    else if (isRestored(there, model)) actions.push(adoption(ModelShard, there, model));
    else if (!mine.includes(there) || there.metadata.deletionTimestamp !== undefined) continue;
    else if (there.spec.of !== count || !deepEqual(there.spec.layers, wanted.spec.layers))
      actions.push(deletion(ModelShard, there));
    else if (!deepEqual(pick(there), pick(wanted))) actions.push({ do: 'apply', kind: ModelShard, object: wanted });
  }
  for (const shard of mine) {
    if (shard.spec.index >= count && shard.metadata.deletionTimestamp === undefined)
      actions.push(deletion(ModelShard, shard));
  }
  return actions;
}

/**
 * Whether a shard or Service was created for an earlier Model of the same name. After a restore from a backup, the Model has a new uid, and some
 * tools remove the owner references.
 */
export function isRestored(child: KubeObject, model: Existing<Model>): boolean {
  const owner = controllerOf(child);
  if (owner !== undefined) {
    return owner.kind === 'Model' && owner.name === model.metadata.name && owner.uid !== model.metadata.uid;
  }
  const { labels = {} } = child.metadata;
  const isChild = child.kind === 'Service' || LABELS.shard in labels;
  return isManaged(labels) && labels[LABELS.model] === model.metadata.name && isChild;
}

/** Shards that cannot be created because a user has created others with the same names. */
export function takenNames({ model, shards, stages }: ModelShards): readonly Refusal[] {
  return shards
    .filter((shard) => controllerOf(shard)?.uid !== model.metadata.uid && !isRestored(shard, model))
    .filter(({ metadata }) => {
      const index = ordinalOf(model.metadata.name, metadata.name);
      return index !== undefined && index < (stages?.length ?? model.spec.shards.count);
    })
    .map(({ metadata }) => ({
      reason: 'NameTaken',
      message: `ModelShard ${metadata.name} exists, but does not belong to this Model. Delete it, or create the Model with another name.`,
    }));
}

/** The error for a model that does not fit into the network's charter, so that validators do not get it. */
export function tooLarge(model: Model, ofNetwork: readonly Model[], rules?: readonly RoomRule[]): readonly Refusal[] {
  const fitting = fittingModels(ofNetwork, rules);
  if (fitting.some(({ metadata }) => metadata.uid === model.metadata.uid)) return [];
  const bytes = charterBytesOf(model);
  if (bytes === undefined) return [{ reason: 'SpecInvalid', message: UNENCODABLE }];
  if (fitting.length === MAX_CHARTER_MODELS) {
    const message = `Network ${model.spec.network} can have ${MAX_CHARTER_MODELS} models. Delete one, or create this Model in another network.`;
    return [{ reason: 'SpecInvalid', message }];
  }
  return [
    {
      reason: 'SpecInvalid',
      message:
        `The spec has ${bytes} bytes, and all models of network ${model.spec.network} together can have ${MAX_MODELS_BYTES}. ` +
        `Shorten architecture.layers, or create the Model in another network.`,
    },
  ];
}

/** The fields of a shard that come from the model. Users can change the placement. */
const pick = ({ spec, metadata }: ModelShard): unknown => [
  spec.modelRef,
  spec.index,
  spec.of,
  spec.replicas,
  metadata.labels?.[LABELS.network],
];

/** The ModelShard for one part of a model's versions. */
function buildShard(model: Model, index: number, of: number, layers: LayerRange | undefined): ModelShard {
  const { name, namespace } = model.metadata;
  const { replicas } = model.spec.shards;
  return {
    apiVersion: API_VERSION,
    kind: 'ModelShard',
    metadata: {
      name: shardName(name, index),
      ...(namespace === undefined ? {} : { namespace }),
      labels: {
        ...managed,
        [LABELS.model]: name,
        [LABELS.shard]: String(index),
        [LABELS.network]: model.spec.network,
      },
      ownerReferences: [ownerReference(model)],
    },
    // The API server fills in the default placement.
    spec: { modelRef: { name }, index, of, replicas, ...(layers && { layers }) } as ModelShard['spec'],
  };
}
