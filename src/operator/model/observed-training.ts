/** Since which generation a Model has been trained as it is now. A change of `serving`, for example, leaves its trainers running. */
import { type ModelStatus, trainerSpecOf } from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { digestOf } from '../reconcile/digest.ts';

type ObservedTraining = NonNullable<ModelStatus['observedTraining']>;

const known = new WeakMap<Model, ObservedTraining>();

export function observedTrainingOf(model: Model): ObservedTraining {
  const observed = known.get(model) ?? observe(model);
  known.set(model, observed);
  return observed;
}

/** Whether training under this generation is the same as under the present one. So is a later one, since the cache of Models can be behind. */
export const isPresentTraining = (model: Model, generation = 0): boolean =>
  generation >= (model.metadata.generation ?? 0) || generation >= observedTrainingOf(model).generation;

function observe(model: Model): ObservedTraining {
  const specDigest = digestOf(trainerSpecOf(effectiveSpec(model)));
  const before = model.status?.observedTraining;
  return before?.specDigest === specDigest ? before : { specDigest, generation: model.metadata.generation ?? 0 };
}
