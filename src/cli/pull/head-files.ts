/** Writes a head on frozen embeddings as a linear layer for PyTorch. Pure. */
import { ModelError } from '../../data/index.ts';
import type { ModelDescription, NamedTensor, PeftBase } from '../../learning/index.ts';
import { encodeSafetensors } from '../../pretrained/index.ts';
import type { PulledFile } from './folder.ts';
import { json } from './model-files.ts';

/**
 * The layer takes embeddings of length 1, and gives logits, or quantities in the unit of the labels. Both scalings are part of its weights.
 * @throws ModelError
 */
export function headFiles(
  description: ModelDescription,
  [kernel, bias]: readonly NamedTensor[],
  { repository, commit }: PeftBase,
): readonly PulledFile[] {
  const { task, columns, schema, scaling, targetScaling: target = { offset: 0, factor: 1 } } = description;
  const units = bias?.data.length ?? 0;
  if (bias === undefined || kernel?.data.length !== columns * units)
    throw new ModelError(`The weights are not a linear layer for ${columns} dimensions.`);
  const weight = new Float32Array(units * columns);
  const shifted = bias.data.map((value, unit) => {
    let sum = value / target.factor + target.offset;
    for (let column = 0; column < columns; column++) {
      const factor = typeof scaling.factor === 'number' ? scaling.factor : (scaling.factor[column] ?? 1);
      const scaled = ((kernel.data[column * units + unit] ?? 0) * factor) / target.factor;
      weight[unit * columns + column] = scaled;
      sum -= scaled * (scaling.offset?.[column] ?? 0);
    }
    return sum;
  });
  const config = { task, labels: schema?.classes, base_model_name_or_path: repository, revision: commit };
  const tensors = [
    { name: 'weight', shape: [units, columns], data: weight },
    { name: 'bias', shape: [units], data: shifted },
  ];
  return [
    { name: 'head_config.json', content: json({ ...config, normalize_embeddings: true }) },
    { name: 'head.safetensors', content: encodeSafetensors(tensors) },
  ];
}
