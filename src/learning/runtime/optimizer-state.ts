import { allFinite } from '../model/weight-layout.ts';

// The state of an optimizer as bytes: counters as float64, then arrays of float32, all little-endian, which every supported processor is.

/** Decoded state. Each array has one value for each trainable weight, in the order of the layout. */
export interface OptimizerState {
  readonly counters: readonly number[];
  readonly arrays: readonly Float32Array[];
}

/** An optimizer whose state can be copied. */
export interface Restorable {
  state(): Uint8Array;
  /** See Trainer.restore. */
  restore(state: Uint8Array): boolean;
}

/** For optimizers without state. */
export const STATELESS: Restorable = { state: () => new Uint8Array(), restore: ({ length }) => length === 0 };

const COUNTER_BYTES = Float64Array.BYTES_PER_ELEMENT;
const FLOAT_BYTES = Float32Array.BYTES_PER_ELEMENT;

/** Turns -0 into 0, in place. Processors differ in which zero a maximum has, and no finite result depends on it. */
export function unsignZeros(values: Float32Array): Float32Array {
  for (let i = 0; i < values.length; i++) if (values[i] === 0) values[i] = 0;
  return values;
}

export function encodeState({ counters, arrays }: OptimizerState): Uint8Array {
  let at = counters.length * COUNTER_BYTES;
  const bytes = new Uint8Array(arrays.reduce((sum, { byteLength }) => sum + byteLength, at));
  new Float64Array(bytes.buffer, 0, counters.length).set(counters);
  for (const array of arrays) {
    new Float32Array(bytes.buffer, at, array.length).set(array);
    at += array.byteLength;
  }
  return bytes;
}

/** @returns undefined if the size is wrong, or a value is not finite */
export function decodeState(
  bytes: Uint8Array,
  sizes: { readonly counters: number; readonly arrays: number; readonly weights: number },
): OptimizerState | undefined {
  const [start, step] = [sizes.counters * COUNTER_BYTES, sizes.weights * FLOAT_BYTES];
  if (bytes.length !== start + sizes.arrays * step) return undefined;
  // The copy is aligned.
  const { buffer } = new Uint8Array(bytes);
  const counters = [...new Float64Array(buffer, 0, sizes.counters)];
  const arrays = Array.from(
    { length: sizes.arrays },
    (_, i) => new Float32Array(buffer, start + i * step, sizes.weights),
  );
  return counters.every(Number.isFinite) && arrays.every(allFinite) ? { counters, arrays } : undefined;
}
