/** What the volumes that deleted validators have left mean for a Model. Pure. See ADR 155. */
import { agreedUidOf, modelUid } from '../../api/index.ts';
import type { PersistentVolumeClaim } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import { keeperOf, keeps } from '../objects/kept-volume.ts';
import type { ModelPart } from './part.ts';
import type { Learner, ModelWorld } from './world.ts';

const MAX_NAMED = 4;

/**
 * A volume with versions counts as a stopped validator, so that they are not taken for lost.
 * @param left the kept volumes of the network that have no ValidatorNode
 */
export function withKeptVolumes(
  model: Model,
  learners: readonly Learner[],
  left: readonly PersistentVolumeClaim[],
): readonly Learner[] {
  // Nobody fetches an agreed model from such a volume, so it would count for ever.
  if (agreedUidOf(model) !== undefined && learners.length > 0) return learners;
  const kept = left.filter((volume) => keeps(volume, 'versions', modelUid(model)));
  const stopped = { weight: 0, leaving: false, stopped: true, isKeptVolume: true, received: undefined };
  return [...learners, ...kept.map((volume) => ({ node: keeperOf(volume), ...stopped }))];
}

/** Undefined unless only kept volumes are left of the validators. */
export function onKeptVolumes({ model, learners }: Pick<ModelWorld, 'model' | 'learners'>): string | undefined {
  const staying = learners.filter(({ leaving }) => !leaving);
  if (staying.length === 0 || !staying.every(({ isKeptVolume }) => isKeptVolume)) return undefined;
  return (
    `Network ${model.spec.network} has no validators. The model is kept on the volumes of ${listed(staying.map(({ node }) => node))}. ` +
    `Apply a ValidatorFleet for this network, which takes it over.`
  );
}

/** Names the files that only a validator of the same name can read. */
export function keptFilesPart(model: Model, left: readonly PersistentVolumeClaim[]): ModelPart {
  const keepers = left.filter((volume) => keeps(volume, 'files', modelUid(model))).map(keeperOf);
  if (keepers.length === 0) return {};
  const files = model.spec.code === undefined ? 'own files' : 'output files and local tensors';
  return {
    warning: `The ${files} of ${listed(keepers)} are on kept volumes. A validator with the same name has them again: scale that fleet up, or apply it again.`,
  };
}

function listed(names: readonly string[]): string {
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  return `${names.toSorted().slice(0, MAX_NAMED).join(', ')}${more}`;
}
