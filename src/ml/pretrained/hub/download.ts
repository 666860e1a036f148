import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { PinnedFile, PretrainedPin } from '../../../api/index.ts';
import { WriteBehind } from '../../../lib/disk/index.ts';
import { noteGarbage } from '../../../lib/threads/index.ts';
import { PretrainedError } from '../errors.ts';
import { checkPin, type PretrainedSource } from './choose-files.ts';
import { digestMismatch, hasDigest, hashFile, hashFor, matchesPin } from './digest.ts';

export interface DownloadOptions {
  /** Gets the files once they are verified. */
  readonly folder: string;
  /** Holds unfinished files, on the same volume. */
  readonly partial: string;
  readonly signal: AbortSignal;
  /** @param done bytes of all files that are here, also from earlier attempts @param received bytes that have just arrived */
  readonly onProgress: (done: number, received: number) => void;
}

/**
 * Gets the pinned files that the folder lacks or has with another hash. It resumes where an earlier call has ended, also after a crash.
 * @throws PretrainedError, the disk's error, or the signal's reason
 */
export async function downloadFiles(
  source: PretrainedSource,
  pin: PretrainedPin,
  options: DownloadOptions,
): Promise<void> {
  checkPin(pin);
  const { folder, partial, signal, onProgress } = options;
  let done = 0;
  for (const file of pin.files) {
    const [target, unfinished] = [join(folder, file.path), join(partial, file.path)];
    if (!(await matchesPin(target, file, signal))) {
      for (const path of [target, unfinished]) await mkdir(dirname(path), { recursive: true });
      const read = (from: number) => replacing(target, source.read(pin, file.path, from, signal));
      const attempt = () => append(unfinished, file, read, signal, (at, received) => onProgress(done + at, received));
      let outcome = await attempt();
      // After a power cut, the part from before may be the wrong one.
      if (outcome === 'wrong after resuming') outcome = await attempt();
      if (outcome !== 'verified') throw digestMismatch(file.path, source.name);
      await rename(unfinished, target);
    }
    done += file.bytes;
  }
  onProgress(done, 0);
}

/** Deletes a damaged file once its replacement arrives, so that the volume needs no room for both. */
async function* replacing(damaged: string, parts: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let removed: Promise<void> | undefined;
  for await (const part of parts) {
    removed ??= rm(damaged, { force: true });
    await removed;
    yield part;
  }
}

/** Completes a file. A wrong one is deleted. */
async function append(
  path: string,
  file: PinnedFile,
  read: (from: number) => AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  onProgress: DownloadOptions['onProgress'],
): Promise<'verified' | 'wrong' | 'wrong after resuming'> {
  const hash = hashFor(file);
  const resumed = (await hashFile(hash, path, signal)) ?? 0;
  let at = resumed;
  await using handle = await open(path, 'a', 0o600);
  const behind = new WriteBehind(handle);
  while (at < file.bytes) {
    const before = at;
    try {
      for await (const part of read(at)) {
        at += part.length;
        if (at > file.bytes) break;
        const written = handle.appendFile(part);
        hash.update(part);
        await written;
        behind.wrote(part.length);
        noteGarbage(part.length);
        onProgress(at, part.length);
      }
      break;
    } catch (error) {
      // A connection that has brought something is worth another one at once.
      if (!(error instanceof PretrainedError) || at === before) throw error;
    }
  }
  if (at === file.bytes && hasDigest(hash, file)) {
    await behind.sync();
    return 'verified';
  }
  await rm(path);
  return resumed > 0 ? 'wrong after resuming' : 'wrong';
}
