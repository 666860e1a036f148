import type { CID } from 'multiformats/cid';
import { type Clock, oneAtATime, type RateLimit, RateLimiter, sleep } from '../../lib/base/index.ts';
import { noteGarbage } from '../../lib/threads/index.ts';
import { encodeBase, type KnownBase } from '../../ml/downloads/index.ts';
import type { ChunkStore } from '../../network/chunks/index.ts';

/** What all workers together get of setups and bases. A smaller answer counts as {@link MIN_BYTES}, which limits the number of requests. */
const SENT_BYTES: RateLimit = { tokens: 32 * 1024, periodMs: 1, refill: { burst: 1 } };
const MIN_BYTES = 256 * 1024;

/** Reads a download when it has its turn, one at a time. */
export type Throttle = (
  read: () => Promise<Uint8Array | undefined>,
  signal: AbortSignal,
) => Promise<Uint8Array | undefined>;

export function downloadThrottle(clock: Clock): Throttle {
  const sent = new RateLimiter(SENT_BYTES, () => clock.monotonic());
  const inTurn = oneAtATime();
  // A request that is cancelled before its turn reads nothing, and delays nobody.
  return (read, signal) =>
    inTurn(async () => {
      await sleep(clock, sent.waitMs(), signal);
      const since = clock.monotonic();
      const bytes = await read();
      sent.spend(Math.max(bytes?.byteLength ?? 0, MIN_BYTES), { since });
      return bytes;
    });
}

/** The manifest or a chunk of a base. The store also has versions and uploaded data, which no worker gets. */
export async function blockOfBase(
  base: KnownBase | undefined,
  cid: CID,
  store: Pick<ChunkStore, 'getInto'>,
): Promise<Uint8Array | undefined> {
  if (base?.cid.equals(cid)) return encodeBase(base.layout, base.manifest.chunks);
  if (!base?.manifest.chunks.some((chunk) => chunk.equals(cid))) return undefined;
  // `get` would push other blocks out of the store's cache.
  const chunk = await store.getInto(cid, new Uint8Array());
  noteGarbage(chunk?.byteLength ?? 0);
  return chunk;
}
