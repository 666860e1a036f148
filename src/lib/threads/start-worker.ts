import type { EventEmitter } from 'node:events';
import { extname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { getEnvironmentData, setEnvironmentData, Worker } from 'node:worker_threads';
import { processState } from './process-state.ts';

/** Name of the flags that a worker shares with the thread that has started it. */
const FLAGS = 'murmuration/uninterrupted';
const IS_INSIDE = 0;
const IS_ENDING = 1;
const HAS_CLEANUP = 2;
/** The time that a worker with `atThreadEnd` has to end by itself. */
const CLEANUP_MS = 5_000;

/** What a Thread needs of a worker. */
export type WorkerHandle = Pick<Worker, 'postMessage' | 'terminate'> &
  Partial<Pick<Worker, 'cpuUsage'>> &
  Pick<EventEmitter, 'on'>;

interface StartOptions {
  readonly name: string;
  /** Limits the JavaScript heap. Typed arrays and the memory of WebAssembly are outside of it. */
  readonly heapMb: number;
  readonly workerData?: unknown;
}

/** @param entry a source file. The built package runs the compiled one instead */
export function startWorker(
  entry: URL,
  { name, heapMb, workerData }: StartOptions,
): WorkerHandle & Pick<Worker, 'ref' | 'unref'> {
  // A worker cannot do this itself: it has only a copy of the environment, which onnxruntime does not see.
  process.env.ORT_DISABLE_TELEMETRY = '1';
  // It must exist before the worker can inherit it.
  processState();
  const flags = new Int32Array(new SharedArrayBuffer(12));
  // A worker that starts another one must keep its own flags.
  const ownFlags = getEnvironmentData(FLAGS);
  setEnvironmentData(FLAGS, flags);
  let worker: Worker;
  try {
    worker = new Worker(new URL(entry.href.replace(/\.ts$/, extname(import.meta.url))), {
      name,
      workerData,
      resourceLimits: { maxYoungGenerationSizeMb: 8, maxOldGenerationSizeMb: heapMb },
      // Flags of the process (a test runner's loaders) are not for the worker.
      execArgv: [],
    });
  } finally {
    setEnvironmentData(FLAGS, ownFlags);
  }
  const terminate = worker.terminate.bind(worker);
  const hasExited = new Promise((resolve) => worker.once('exit', resolve));
  worker.terminate = async () => {
    Atomics.store(flags, IS_ENDING, 1);
    Atomics.notify(flags, IS_ENDING);
    const inside = Atomics.waitAsync(flags, IS_INSIDE, 1);
    if (inside.async) await Promise.race([inside.value, hasExited]);
    if (Atomics.load(flags, HAS_CLEANUP) === 1) await Promise.race([hasExited, delay(CLEANUP_MS, 0, { ref: false })]);
    return terminate();
  };
  return worker;
}

/**
 * Makes a call during which this worker is not terminated, because an addon such as onnxruntime would abort the whole process. In a worker
 * that is being terminated, it waits for that instead.
 */
export function uninterrupted<T>(call: () => T): T {
  const flags = getEnvironmentData(FLAGS);
  if (!(flags instanceof Int32Array)) return call();
  Atomics.store(flags, IS_INSIDE, 1);
  try {
    if (Atomics.load(flags, IS_ENDING) === 0) return call();
  } finally {
    Atomics.store(flags, IS_INSIDE, 0);
    Atomics.notify(flags, IS_INSIDE);
  }
  if (Atomics.load(flags, HAS_CLEANUP) === 1) process.exit(1);
  for (;;) Atomics.wait(flags, IS_ENDING, 1);
}

/**
 * Frees what would outlive this worker, such as memory of a GPU, when it exits, throws or is terminated. It cannot if the worker hangs,
 * or if its heap is full.
 * @param cleanup must not call `uninterrupted`
 */
export function atThreadEnd(cleanup: () => void): void {
  const flags = getEnvironmentData(FLAGS);
  if (!(flags instanceof Int32Array)) return;
  process.once('exit', cleanup);
  Atomics.store(flags, HAS_CLEANUP, 1);
  // In a worker, `exit` ends only the thread.
  void Promise.resolve(Atomics.waitAsync(flags, IS_ENDING, 0).value).then(() => process.exit(1));
}
