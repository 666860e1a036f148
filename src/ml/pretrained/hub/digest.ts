import { createHash, type Hash } from 'node:crypto';
import { open } from 'node:fs/promises';
import type { PinnedFile } from '../../../api/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { PretrainedError } from '../errors.ts';

const READ_BYTES = 1024 * 1024;

/** A hash of the kind that a file is pinned by. Git hashes the size before the content. */
export const hashFor = ({ digest, bytes }: PinnedFile): Hash =>
  digest.startsWith('gitsha1:') ? createHash('sha1').update(`blob ${bytes}\0`) : createHash('sha256');

/** Ends the hash. */
export const hasDigest = (hash: Hash, { digest }: PinnedFile): boolean => digest.endsWith(`:${hash.digest('hex')}`);

/** Adds a file to a hash, through one buffer. @returns its size, or undefined if it does not exist */
export async function hashFile(hash: Hash, file: string, signal: AbortSignal): Promise<number | undefined> {
  try {
    await using handle = await open(file);
    const buffer = Buffer.allocUnsafe(READ_BYTES);
    for (let size = 0; ; ) {
      signal.throwIfAborted();
      const { bytesRead } = await handle.read(buffer, 0, READ_BYTES, size);
      if (bytesRead === 0) return size;
      hash.update(buffer.subarray(0, bytesRead));
      size += bytesRead;
    }
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** Whether a file exists with the pinned size and hash. */
export async function matchesPin(file: string, pinned: PinnedFile, signal: AbortSignal): Promise<boolean> {
  const hash = hashFor(pinned);
  return (await hashFile(hash, file, signal)) === pinned.bytes && hasDigest(hash, pinned);
}

export const digestMismatch = (path: string, source: string): PretrainedError =>
  new PretrainedError(
    'PretrainedDigestMismatch',
    `${path} of ${source} does not have the expected size and hash, and is not used. Restore the file, check mirrors and proxies, or name another revision or path in architecture.pretrained.`,
  );
