import { backoffMs } from '../../../../../lib/base/index.ts';
import type { World } from '../../../../world.ts';
import { partBytesAt, release, type WeightStore, weightsIn } from './store.ts';

const FIRST_RETRY_MS = 50;
const MAX_RETRY_MS = 1000;
/** A part after the first is asked for this often, since giving up would lose those before it. */
const ATTEMPTS = 5;

export interface DownloadsOptions {
  readonly store: WeightStore;
  /** The voters that are connected. */
  readonly peers: () => readonly string[];
  readonly isConnected: (peer: string) => boolean;
  /** Resolves with bytes that the caller owns, or with undefined if the peer does not have these weights. */
  readonly fetchPart: (
    peer: string,
    digest: string,
    offset: number,
    signal: AbortSignal,
  ) => Promise<Uint8Array | undefined>;
  readonly sleep: World['sleep'];
}

/** Gets weights from one peer. @returns whether they are stored now @throws the disk's error */
export async function download(
  digest: string,
  peer: string,
  { store, fetchPart, sleep }: DownloadsOptions,
  signal: AbortSignal,
): Promise<boolean> {
  async function* pieces(): AsyncIterable<Uint8Array> {
    for (let offset = 0, failures = 0; offset < store.bytes && !signal.aborted && !store.has(digest); ) {
      const reply = await fetchPart(peer, digest, offset, signal).catch(() => undefined);
      const part = reply && weightsIn(reply, partBytesAt(offset, store.bytes));
      if (part !== undefined) {
        [offset, failures] = [offset + part.length, 0];
        yield part;
        release(part);
      } else if (offset === 0 || ++failures === ATTEMPTS) return;
      else await sleep(backoffMs(failures, FIRST_RETRY_MS, MAX_RETRY_MS), signal);
    }
  }
  if (!store.has(digest)) await store.put(pieces(), digest);
  return store.has(digest);
}

/** Asks `source` for weights and then the other voters, until they are stored. @throws the disk's error, or the signal's reason */
export async function obtain(
  digest: string,
  source: string,
  options: DownloadsOptions,
  signal: AbortSignal,
): Promise<void> {
  const { store, peers, isConnected, sleep } = options;
  for (let attempt = 0; !store.has(digest); attempt++) {
    for (const peer of new Set([source, ...peers()]))
      if (isConnected(peer) && (await download(digest, peer, options, signal))) return;
    await sleep(backoffMs(attempt, FIRST_RETRY_MS, MAX_RETRY_MS), signal);
  }
}
