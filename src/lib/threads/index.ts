// The host of all worker threads: start, memory limit, calls, batches, errors, deadlines and crashes, and the pace of garbage collection.
// A worker's entry file calls `serve`.
// It imports only base. Other modules import only this file.
export { batched } from './batched.ts';
export { type ExpectedErrors, fromWire, toWire, type WireError } from './errors.ts';
export { collectAllGarbage, noteGarbage, widenHeap } from './garbage.ts';
export { PROCESS_STATE, processState } from './process-state.ts';
export { heartbeat, notify, serve } from './serve.ts';
export { atThreadEnd, startWorker, uninterrupted, type WorkerHandle } from './start-worker.ts';
export { type CallOptions, Thread } from './thread.ts';
export { usedBytes } from './used-bytes.ts';
