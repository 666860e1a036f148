/** One weight of a model: row-major float32 values of the given shape. */
export interface NamedTensor {
  readonly name: string;
  readonly shape: readonly number[];
  readonly data: Float32Array;
}

/** Number of elements of a shape; a scalar ([]) has one. */
export const elementsOf = (shape: readonly number[]): number => shape.reduce((product, side) => product * side, 1);

export function allFinite(values: Float32Array): boolean {
  for (let i = 0; i < values.length; i++) if (!Number.isFinite(values[i])) return false;
  return true;
}
