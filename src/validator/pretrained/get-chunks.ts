/** The two ways in which chunks of a base get into the store. */

import type { CID } from 'multiformats/cid';
import { type KnownBase, type ReadChunksOptions, readChunks } from '../../ml/downloads/index.ts';
import { chunkLength, type FetchRequest } from '../../network/chunks/index.ts';
import type { Attempts, BaseContext } from './base-context.ts';

/** Chunks that are being written while the next one arrives. */
const WRITERS = 3;

/**
 * Downloads chunks from the hub or the claim. When it ends, no `put` is running.
 * @param put must not keep the bytes
 * @throws PretrainedError, or what `put` throws
 */
export async function downloadChunks(
  indexes: readonly number[],
  options: ReadChunksOptions,
  put: (index: number, bytes: Uint8Array) => Promise<void>,
): Promise<void> {
  const writing: Promise<void>[] = [];
  const spare: Uint8Array[] = [];
  try {
    for await (const [index, bytes] of readChunks(indexes, options, spare)) {
      const written = put(index, bytes).then(() => void spare.push(bytes));
      written.catch(() => undefined); // thrown in its turn
      if (writing.push(written) > WRITERS) await writing.shift();
    }
    await Promise.all(writing);
  } finally {
    await Promise.allSettled(writing);
  }
}

/** Fetches chunks from the swarm, and offers the version there. @throws FetchStalledError, VolumeFullError */
export async function fetchChunks(
  { cid, manifest }: KnownBase,
  request: Pick<FetchRequest, 'isOrdered' | 'onChunk'> & { readonly chunks: readonly number[] },
  { fetcher, peers: sources }: BaseContext,
  attempts: Attempts,
  signal: AbortSignal,
): Promise<void> {
  const total = request.chunks.reduce((sum, index) => sum + chunkLength(manifest, index), 0);
  let done = 0;
  const onChunk = (index: number, chunk: CID): void => {
    done += chunkLength(manifest, index);
    attempts.received('peers', chunkLength(manifest, index));
    attempts.progress('peers', done / total, total);
    request.onChunk?.(index, chunk);
  };
  await fetcher.fetch(cid, { ...request, sources, signal, onChunk });
}
