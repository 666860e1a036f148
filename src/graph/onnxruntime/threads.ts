import { getEnvironmentData, setEnvironmentData, type Worker } from 'node:worker_threads';

/** Name of the flags that a worker shares with the thread that has started it. */
const FLAGS = 'murmuration/onnxruntime';
const IS_INSIDE = 0;
const IS_ENDING = 1;

/** The library reads this variable when it is loaded. */
export function switchOffTelemetry(): void {
  process.env.ORT_DISABLE_TELEMETRY = '1';
}

/**
 * Starts a worker that may use onnxruntime. Its `terminate` waits for the end of a call into onnxruntime, because the addon aborts the
 * whole process if its thread is terminated during one.
 */
export function startComputeThread(start: () => Worker): Worker {
  // A worker has only a copy of the environment, which the library does not see.
  switchOffTelemetry();
  const flags = new Int32Array(new SharedArrayBuffer(8));
  setEnvironmentData(FLAGS, flags);
  let worker: Worker;
  try {
    worker = start();
  } finally {
    setEnvironmentData(FLAGS, undefined);
  }
  const terminate = worker.terminate.bind(worker);
  const hasExited = new Promise((resolve) => worker.once('exit', resolve));
  worker.terminate = async () => {
    Atomics.store(flags, IS_ENDING, 1);
    const inside = Atomics.waitAsync(flags, IS_INSIDE, 1);
    if (inside.async) await Promise.race([inside.value, hasExited]);
    return terminate();
  };
  return worker;
}

/** Makes a call into onnxruntime. In a worker that is being terminated, it waits for that instead. */
export function inOnnxRuntime<T>(call: () => T): T {
  const flags = getEnvironmentData(FLAGS);
  if (!(flags instanceof Int32Array)) return call();
  Atomics.store(flags, IS_INSIDE, 1);
  try {
    if (Atomics.load(flags, IS_ENDING) === 0) return call();
  } finally {
    Atomics.store(flags, IS_INSIDE, 0);
    Atomics.notify(flags, IS_INSIDE);
  }
  for (;;) Atomics.wait(flags, IS_ENDING, 1);
}
