/** Keeps the folders of a cache within a size. Processes share it without locks: a folder is in use while its time is recent. */
import { mkdir, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../lib/base/index.ts';
import { allocatedBytes, type Disk, ifMissing, namesIn } from '../lib/disk/index.ts';
import { parseBlockCid } from '../network/chunks/index.ts';
import { mebibytes, WorkerError } from './errors.ts';

const LEASE_MS = 60_000;
/** Left free for the lender's other programs. */
const SPARE_BYTES = 256 * 2 ** 20;

export interface CacheOptions {
  readonly folder: string;
  readonly maxBytes: number;
  readonly clock: Clock;
  readonly disk: Pick<Disk, 'space' | 'readdir'>;
}

export interface Reservation {
  /** Whether another process was using one of the folders. */
  readonly isShared: boolean;
  /** Lets the folders be deleted when space is needed. */
  release(): Promise<void>;
}

/**
 * Creates folders, and makes room for them by deleting the others that were used least recently.
 * @param names each starts with a CID. Nothing with another name is ever deleted
 * @param bytes their size together, when they are complete
 * @throws WorkerError, or the disk's error
 */
export async function reserve(names: readonly string[], bytes: number, options: CacheOptions): Promise<Reservation> {
  const { folder, maxBytes, clock, disk } = options;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const entries = await entriesOf(options);
  const {
    own = [],
    used = [],
    unused = [],
  } = Object.groupBy(entries, ({ name, isUsed }) => (names.includes(name) ? 'own' : isUsed ? 'used' : 'unused'));
  if (bytes + sizeOf(used) > maxBytes) {
    const others = used.length === 0 ? '' : `, and other workers use ${mebibytes(sizeOf(used))}`;
    throw new WorkerError(
      `The base of the model needs ${mebibytes(bytes)} of disk${others}, but the limit is ${mebibytes(maxBytes)}.`,
      `Set --disk ${mebibytes(bytes + sizeOf(used))} or more.`,
    );
  }
  const lacking = bytes - sizeOf(own) - Math.max(0, (await disk.space(folder)).freeBytes - SPARE_BYTES);
  if (lacking > sizeOf(unused)) {
    throw new WorkerError(
      `The base of the model needs ${mebibytes(bytes)}, which the disk of ${folder} does not have.`,
      `Free ${mebibytes(lacking + SPARE_BYTES)}, or set MURMURATION_CACHE to a folder on another disk.`,
    );
  }
  let excess = Math.max(lacking, bytes + sizeOf(used) + sizeOf(unused) - maxBytes);
  for (const entry of unused.toSorted((a, b) => a.usedAt - b.usedAt)) {
    if (excess > 0) await rm(join(folder, entry.name), { recursive: true, force: true });
    excess -= entry.bytes;
  }
  const paths = names.map((name) => join(folder, name));
  for (const path of paths) await mkdir(path, { recursive: true });
  return { isShared: own.some(({ isUsed }) => isUsed), release: await lease(paths, clock) };
}

interface Entry {
  readonly name: string;
  readonly bytes: number;
  readonly usedAt: number;
  readonly isUsed: boolean;
}

const sizeOf = (entries: readonly Entry[]): number => entries.reduce((sum, { bytes }) => sum + bytes, 0);

async function entriesOf({ folder, clock, disk }: CacheOptions): Promise<readonly Entry[]> {
  const sizes = await allocatedBytes(folder);
  const entries: Entry[] = [];
  for (const name of await namesIn(disk, folder)) {
    const path = join(folder, name);
    const usedAt = (await stat(path).catch(ifMissing))?.mtimeMs;
    if (usedAt === undefined || parseBlockCid(name.split('.')[0] ?? '') === undefined) continue;
    entries.push({ name, bytes: sizes.get(path) ?? 0, usedAt, isUsed: Math.abs(clock.now() - usedAt) < LEASE_MS });
  }
  return entries;
}

async function lease(paths: readonly string[], clock: Clock): Promise<() => Promise<void>> {
  // The lender may have deleted the cache. A loaded model goes on without it.
  const touch = (ms: number) => Promise.allSettled(paths.map((path) => utimes(path, ms / 1000, ms / 1000)));
  let cancel: () => void;
  const renew = (): Promise<unknown> => {
    cancel = clock.after(LEASE_MS / 4, renew);
    return touch(clock.now());
  };
  await renew();
  return async () => {
    cancel();
    await touch(clock.now() - 2 * LEASE_MS);
  };
}
