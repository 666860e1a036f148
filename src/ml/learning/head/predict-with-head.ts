import { ModelError } from '../../data/index.ts';
import { isAdapterTensor } from '../../pretrained/index.ts';
import type { ModelDescription } from '../model/description.ts';
import { taskOf } from '../task/tasks.ts';
import type { NamedTensor } from '../types.ts';

/**
 * The predictions of a version for embeddings of its base. Besides its adapter, such a version has one linear layer: a matrix
 * [dimensions, units] and a bias, which follow the scaling of the description. Without an adapter, embeddings are normalized first.
 * @throws ModelError if the tensors are not such a layer
 */
export function headOf(
  description: ModelDescription,
  tensors: readonly NamedTensor[],
): (embeddings: Float32Array, isExact?: boolean) => number[][] {
  const { columns, scaling } = description;
  const { offset, factor } = scaling;
  const task = taskOf(description);
  const { units } = task.output;
  const [kernel, bias, ...more] = tensors.filter((tensor) => !isAdapterTensor(tensor));
  if (kernel?.shape.join() !== `${columns},${units}` || bias?.data.length !== units || more.length > 0)
    throw new ModelError(`The weights are not a linear layer from ${columns} dimensions to ${units} outputs.`);
  const scaled = (x: number, column: number): number =>
    (x - (offset?.[column] ?? 0)) * (typeof factor === 'number' ? factor : (factor[column] ?? 1));
  const isFrozen = description.architecture.pretrained?.lora === undefined;
  return (given, isExact) => {
    const embeddings = isFrozen ? normalizeRows(given.slice(), columns) : given;
    return Array.from({ length: embeddings.length / columns }, (_, row) => {
      const logits = Float64Array.from(bias.data);
      for (let column = 0; column < columns; column++) {
        const x = scaled(embeddings[row * columns + column] ?? 0, column);
        for (let unit = 0; unit < units; unit++)
          logits[unit] = (logits[unit] ?? 0) + x * (kernel.data[column * units + unit] ?? 0);
      }
      return task.predict(Float32Array.from(logits), isExact);
    });
  };
}

/** Scales each row to length 1, in place. So the same learning rate suits the frozen embeddings of all models. */
export function normalizeRows(embeddings: Float32Array, columns: number): Float32Array {
  for (let start = 0; start < embeddings.length; start += columns) {
    const row = embeddings.subarray(start, start + columns);
    const length = Math.sqrt(row.reduce((sum, value) => sum + value * value, 0));
    if (length > 0) for (const [i, value] of row.entries()) row[i] = value / length;
  }
  return embeddings;
}
