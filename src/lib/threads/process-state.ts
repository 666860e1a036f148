import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const KEY = 'murmuration/process-state';

/** The places in `processState`. */
export const PROCESS_STATE = { gpu: 0 } as const;

/** Numbers that all threads of a process share, for the state of native libraries, which they share too. Each starts as 0. */
export function processState(): Int32Array {
  const inherited = getEnvironmentData(KEY);
  if (inherited instanceof Int32Array) return inherited;
  const state = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT * Object.keys(PROCESS_STATE).length));
  setEnvironmentData(KEY, state);
  return state;
}
