import { encodeState } from '../runtime/optimizer-state.ts';

const BETAS = [0.9, 0.999] as const;
const COUNTER_BYTES = Float64Array.BYTES_PER_ELEMENT;
/** By then, both powers are 0 in float32. */
const MAX_STEPS = 200_000;

/**
 * Converts the state of Adam between runtimes, since host and worker can have different ones. That of SIMD begins with the number of
 * steps, and that of TensorFlow.js with both betas to the power of the next step. Other states are returned as they are.
 * @param bytes the size of the state in this runtime
 */
export function convertAdamState(state: Uint8Array, bytes: number): Uint8Array {
  if (state.length < 2 * COUNTER_BYTES || Math.abs(state.length - bytes) !== COUNTER_BYTES) return state;
  const [steps = 0, power = 0] = new Float64Array(new Uint8Array(state.subarray(0, 2 * COUNTER_BYTES)).buffer);
  const isSimd = state.length < bytes;
  const counters = isSimd
    ? BETAS.map((beta) => Math.fround(beta ** (steps + 1)))
    : [Math.min(MAX_STEPS, Math.round(Math.log(power) / Math.log(BETAS[1])) - 1)];
  return Buffer.concat([encodeState({ counters, arrays: [] }), state.subarray((isSimd ? 1 : 2) * COUNTER_BYTES)]);
}

/**
 * A state for TensorFlow.js whose powers are those of one step. With others, a host could make that runtime differ from SIMD, and so
 * make an honest worker look like a forger.
 */
export const withMatchingPowers = (state: Uint8Array): Uint8Array =>
  convertAdamState(convertAdamState(state, state.length - COUNTER_BYTES), state.length);
