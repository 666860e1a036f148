import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, open, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { errorCode, isVolumeFull } from '../../../lib/disk/index.ts';
import { scratchFull } from '../files/store-bytes.ts';
import type { ChosenFiles } from './needed-files.ts';
import type { Opened, OpenOptions } from './source.ts';

const PARALLEL_DOWNLOADS = 8;
const COPY = /^murmuration-copy-(\d+)-/;
/** With the time of the start, since a restarted container has the same pid. */
const OWN_COPY = `murmuration-copy-${process.pid}-${Math.round(performance.timeOrigin)}-`;

const remove = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true });

/** Downloads files into a scratch folder, which `release` deletes. The digest covers their paths and all their bytes. */
export async function copyFolder({ files, skipped }: ChosenFiles, options: OpenOptions): Promise<Opened> {
  await removeLeftovers(options.scratch);
  const folder = await mkdtemp(path.join(options.scratch, OWN_COPY));
  const failed = new AbortController();
  const signal = AbortSignal.any([options.signal, failed.signal]);
  const queue = files.entries();
  const digests: (readonly [string, string])[] = [];
  let done = 0;
  async function work(): Promise<void> {
    for (const [index, file] of queue) {
      signal.throwIfAborted();
      const target = path.join(folder, file.path);
      await mkdir(path.dirname(target), { recursive: true });
      await using handle = await open(target, 'wx');
      const hash = createHash('sha256');
      for await (const part of file.read(signal)) {
        await handle.appendFile(part);
        hash.update(part);
        done += part.length;
        options.onPart(done);
      }
      digests[index] = [file.path, hash.digest('hex')];
    }
  }
  await Promise.all(Array.from({ length: PARALLEL_DOWNLOADS }, () => work().catch((error) => failed.abort(error))));
  if (signal.aborted) {
    await remove(folder);
    throw isVolumeFull(signal.reason) ? scratchFull(options.scratch, signal.reason) : signal.reason;
  }
  const digest = createHash('sha256').update(JSON.stringify(digests)).digest('hex');
  return { bytes: { folder, skipped }, digest, release: () => remove(folder) };
}

/** Deletes the copies of processes that were killed: the scratch volume outlives a container. */
async function removeLeftovers(scratch: string): Promise<void> {
  for (const name of await readdir(scratch)) {
    const pid = Number(COPY.exec(name)?.[1]);
    if (Number.isNaN(pid) || name.startsWith(OWN_COPY)) continue;
    if (pid === process.pid || hasEnded(pid)) await remove(path.join(scratch, name));
  }
}

function hasEnded(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return errorCode(error) === 'ESRCH';
  }
}
