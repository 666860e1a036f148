import type { ModelSpec } from '../../../api/index.ts';
import type { BaseUse, TrainedWeights } from '../../inference/index.ts';
import { describeModel } from '../../learning/index.ts';
import { adaptedTensors, openCheckpoint, readAdapter } from '../../pretrained/index.ts';

/** The adapter of `architecture.pretrained.adapter` as engines take a trained one; undefined without one. @throws PretrainedError */
export async function existingAdapter(spec: ModelSpec, { base, lora }: BaseUse): Promise<TrainedWeights | undefined> {
  if (base.adapter === undefined || lora === undefined) return undefined;
  const tensors = await adaptedTensors(await readAdapter(base.adapter), await openCheckpoint(base.folder), lora);
  const architecture = { pretrained: { ...spec.architecture.pretrained, lora } };
  // It has no head, which the columns and their scaling would describe.
  return { tensors, description: describeModel({ ...spec, architecture }, { columns: 1, scaling: { factor: 1 } }) };
}
