import type { TrainingSpec } from '../../../api/index.ts';
import type { Weights } from '../../../lib/codec/index.ts';
import { ModelError } from '../../../ml/data/index.ts';
import { convertWeights, describeModel, descriptionOf, type Learner } from '../../../ml/learning/index.ts';
import type { Manifest } from '../../../network/chunks/index.ts';

export interface LoadVersionOptions {
  readonly spec: TrainingSpec;
  /** CID of the pretrained model that the learner has loaded, if there is one. */
  readonly base: string | undefined;
  /** The age that the weights get. It is not that of the version, since certified ages only grow. */
  readonly age: number;
}

/**
 * Replaces the weights of a learner with those of a stored version. They are converted if the data now have other classes or bins.
 * The learner must not have trained yet: then neither its optimizer nor its best weights remember the weights that are replaced.
 * @throws ModelError if the version does not fit, MalformedError
 */
export async function loadVersion(
  learner: Pick<Learner, 'input' | 'load'>,
  { manifest, tensors, stream }: Weights & { readonly manifest: Manifest },
  { spec, base, age }: LoadVersionOptions,
): Promise<void> {
  if (manifest.v === 2 && manifest.base?.toString() !== base)
    throw new ModelError('It was trained on another pretrained model.');
  try {
    // A learner takes over the memory of the weights that it is given.
    await learner.load({ age, tensors: structuredClone(tensors), stream });
  } catch (error) {
    const from = learner.input && descriptionOf(manifest);
    const isAdapter = spec.architecture.pretrained?.lora !== undefined;
    if (!(error instanceof ModelError) || isAdapter || from === undefined || learner.input === undefined) throw error;
    await learner.load({ age, tensors: convertWeights(tensors, from, describeModel(spec, learner.input), true) });
  }
}
