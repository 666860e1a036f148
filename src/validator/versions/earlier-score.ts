/** Measures a version of an earlier run on the present test rows, which is how the gate notices reversed labels. */
import type { Score, TrainingSpec } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import type { NamedTensor } from '../../lib/codec/index.ts';
import {
  classNamesOf,
  convertWeights,
  describeModel,
  descriptionOf,
  type Learner,
  type ModelDescription,
  needsConversion,
} from '../../ml/learning/index.ts';
import type { Manifest } from '../../network/chunks/index.ts';
import { hasSameBase, type TrainingRun } from '../learn/run/training-run.ts';

export interface EarlierScoreOptions {
  readonly learner: Pick<Learner, 'input' | 'evaluate'>;
  readonly spec: TrainingSpec;
  readonly run: TrainingRun;
}

const kindOf = (model: ModelDescription): unknown => [model.architecture, classNamesOf(model).toSorted()];

/** Undefined if the version has other layers or classes. @throws ModelError, MalformedError, LearnerStoppedError */
export async function earlierMetricsOf(
  { manifest, tensors }: { readonly manifest: Manifest; readonly tensors: readonly NamedTensor[] },
  { learner, spec, run }: EarlierScoreOptions,
): Promise<Score['metrics'] | undefined> {
  const [from, to] = [descriptionOf(manifest), learner.input && describeModel(spec, learner.input)];
  if (manifest.v === 1 || !from || !to || !hasSameBase(manifest, run) || !deepEqual(kindOf(from), kindOf(to)))
    return undefined;
  const measure = async (weights: readonly NamedTensor[]): Promise<Score['metrics']> =>
    (await learner.evaluate({ age: manifest.age, tensors: weights })).metrics ?? {};
  // A learner takes over the memory of the weights that it is given.
  if (!needsConversion(from, to))
    return deepEqual(classNamesOf(from), classNamesOf(to)) ? measure(structuredClone(tensors)) : undefined;
  // Another mean of a column can come from other rows, or from another unit. The reading that suits the version counts.
  const inSameUnits = await measure(convertWeights(tensors, from, to, true));
  const inOtherUnits = await measure(convertWeights(tensors, from, to, false));
  return (inOtherUnits.balancedAccuracy ?? 0) > (inSameUnits.balancedAccuracy ?? 0) ? inOtherUnits : inSameUnits;
}
