import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const COLLECT_BYTES = 2 * 1024 * 1024;
/** The heap gets its usual limit back after this long without a call. A round of large weights can take that long. */
const QUIET_MS = 30_000;

let collect: ((options?: { readonly type: 'minor' }) => void) | undefined;
let waitingBytes = 0;
let quiet: NodeJS.Timeout | undefined;

/**
 * Notes that a buffer from a stream is no longer used, and collects young garbage after a few of them. Buffers are outside the heap,
 * so V8 would instead collect the whole heap after every 8 MB, which takes longer than the download and its hash together.
 */
export function noteGarbage(bytes: number): void {
  waitingBytes += bytes;
  if (waitingBytes < COLLECT_BYTES) return;
  waitingBytes = 0;
  collector()({ type: 'minor' });
  widenHeap();
}

/** Frees all arrays and WebAssembly memories that this thread no longer uses. It takes about 15 ms. */
export function collectAllGarbage(): void {
  collector()();
}

function collector(): NonNullable<typeof collect> {
  // Contexts that are created from now on have the function.
  if (collect === undefined) setFlagsFromString('--expose-gc');
  collect ??= runInNewContext('gc') as NonNullable<typeof collect>;
  return collect;
}

/**
 * Lets the heap double before it is collected, for as long as this is called regularly. Buffers that are under way survive young collections,
 * and count against its limit. With the usual one, a validator that exchanges 1 MB in a round spends a third of its CPU time on collections.
 */
export function widenHeap(): void {
  if (quiet === undefined) setFlagsFromString('--heap-growing-percent=100');
  clearTimeout(quiet);
  quiet = setTimeout(() => {
    quiet = undefined;
    setFlagsFromString('--heap-growing-percent=0');
  }, QUIET_MS).unref();
}
