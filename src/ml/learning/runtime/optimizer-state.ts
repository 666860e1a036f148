import { allFinite } from '../../../lib/codec/index.ts';

// The state of an optimizer as bytes: counters as float64, then arrays of float32, all little-endian, which every supported processor is.

/** Decoded state. Each array has one value for each trainable weight, in the order of the layout. */
export interface OptimizerState {
  readonly counters: readonly number[];
  readonly arrays: readonly Float32Array[];
}

/** An optimizer whose state can be copied. */
export interface Restorable {
  state(into?: Uint8Array): Uint8Array;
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

/** The arrays may come in pieces. @param into see Trainer.state. It need not be aligned */
export function encodeState({ counters, arrays }: OptimizerState, into?: Uint8Array): Uint8Array {
  const parts = [Float64Array.from(counters), ...arrays];
  const bytes = into ?? new Uint8Array(parts.reduce((sum, { byteLength }) => sum + byteLength, 0));
  let at = 0;
  for (const { buffer, byteOffset, byteLength } of parts) {
    bytes.set(new Uint8Array(buffer, byteOffset, byteLength), at);
    at += byteLength;
  }
  return bytes;
}

/** The arrays may be views of the bytes. @returns undefined if the size is wrong, or a value is not finite */
export function decodeState(
  bytes: Uint8Array,
  sizes: { readonly counters: number; readonly arrays: number; readonly weights: number },
): OptimizerState | undefined {
  const [start, step] = [sizes.counters * COUNTER_BYTES, sizes.weights * FLOAT_BYTES];
  if (bytes.length !== start + sizes.arrays * step) return undefined;
  // A copy is aligned.
  const { buffer, byteOffset } = bytes.byteOffset % COUNTER_BYTES === 0 ? bytes : new Uint8Array(bytes);
  const counters = [...new Float64Array(buffer, byteOffset, sizes.counters)];
  const arrays = Array.from(
    { length: sizes.arrays },
    (_, i) => new Float32Array(buffer, byteOffset + start + i * step, sizes.weights),
  );
  return counters.every(Number.isFinite) && arrays.every(allFinite) ? { counters, arrays } : undefined;
}
