import { ModelError } from '../../data/index.ts';
import { isAdapterTensor } from '../../pretrained/index.ts';
import type { ModelDescription } from '../model/description.ts';
import { taskOf } from '../task/tasks.ts';
import type { NamedTensor } from '../types.ts';

/**
 * The predictions of a version for embeddings of its base. Besides its adapter, such a version has one linear layer: a matrix
 * [dimensions, units] and a bias, which follow the scaling of the description.
 * @throws ModelError if the tensors are not such a layer
 */
export function headOf(
  description: ModelDescription,
  tensors: readonly NamedTensor[],
): (embeddings: Float32Array) => number[][] {
  const { columns, scaling } = description;
  const { offset, factor } = scaling;
  const task = taskOf(description);
  const { units } = task.output;
  const [kernel, bias, ...more] = tensors.filter((tensor) => !isAdapterTensor(tensor));
  if (kernel?.shape.join() !== `${columns},${units}` || bias?.data.length !== units || more.length > 0)
    throw new ModelError(`The weights are not a linear layer from ${columns} dimensions to ${units} outputs.`);
  const scaled = (x: number, column: number): number =>
    (x - (offset?.[column] ?? 0)) * (typeof factor === 'number' ? factor : (factor[column] ?? 1));
  return (embeddings) =>
    Array.from({ length: embeddings.length / columns }, (_, row) => {
      const logits = Float64Array.from(bias.data);
      for (let column = 0; column < columns; column++) {
        const x = scaled(embeddings[row * columns + column] ?? 0, column);
        for (let unit = 0; unit < units; unit++)
          logits[unit] = (logits[unit] ?? 0) + x * (kernel.data[column * units + unit] ?? 0);
      }
      return task.predict(Float32Array.from(logits));
    });
}
