/** One weight of a model: row-major float32 values of the given shape. */
export interface NamedTensor {
  readonly name: string;
  readonly shape: readonly number[];
  readonly data: Float32Array;
}

/** Number of elements of a shape; a scalar ([]) has one. */
export const elementsOf = (shape: readonly number[]): number => shape.reduce((product, side) => product * side, 1);

export function allFinite(values: Float32Array): boolean {
  // Until V8 has optimized the caller fully, `values.length` and `Number.isFinite` in the loop would each be a call.
  const { length } = values;
  for (let i = 0; i < length; i++) if ((values[i] as number) * 0 !== 0) return false;
  return true;
}

export type TensorShape = Pick<NamedTensor, 'name' | 'shape'>;

export const bytesOfShapes = (shapes: readonly TensorShape[]): number =>
  shapes.reduce((bytes, { shape }) => bytes + Float32Array.BYTES_PER_ELEMENT * elementsOf(shape), 0);
