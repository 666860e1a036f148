import { totalmem } from 'node:os';

/** The share of the memory limit for start states: 128 MiB of the default 768 MiB. */
const MEMORY_SHARE = 1 / 6;
/** Without a limit, other processes share the machine. */
const UNLIMITED_BYTES = 128 * 1024 * 1024;

/** The number of learners with audits in this process, in memory that their workers can read. */
const learners = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

/** Counts a learner among those that share the budget, until the signal is aborted. */
export function joinStateBudget(signal: AbortSignal): Int32Array {
  Atomics.add(learners, 0, 1);
  signal.addEventListener('abort', () => Atomics.sub(learners, 0, 1));
  return learners;
}

/** How many bytes of start states one learner may keep at present. */
export function stateBudget(sharers?: Int32Array, memoryLimit = process.constrainedMemory()): () => number {
  const all = memoryLimit > 0 && memoryLimit < totalmem() ? memoryLimit * MEMORY_SHARE : UNLIMITED_BYTES;
  return () => all / Math.max(1, sharers === undefined ? 1 : Atomics.load(sharers, 0));
}
