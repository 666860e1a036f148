import { open, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { errorMessage } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { DataError } from '../errors.ts';
import { folderDigest, sampledDigest } from '../files/data-digest.ts';
import { storeBytes, tooLarge } from '../files/store-bytes.ts';
import { fromData, notData, safe } from '../safe-text.ts';
import type { DataSource, Folders, Opened, OpenOptions } from './source.ts';

const COPY_BYTES = 1024 * 1024;

/**
 * A file or folder on this machine.
 * @param volumeOf the folder that `file` is in, and must not leave
 * @param fix what to do if it cannot be read
 */
export function localSource(file: string, volumeOf: (folders: Folders) => string, fix: string): DataSource {
  return {
    describe: () => ({ file, dataset: file }),
    sibling: (other) => localSource(path.posix.join(path.posix.dirname(file), other), volumeOf, fix),
    async open(options) {
      try {
        return await read(volumeOf(options), file, options);
      } catch (error) {
        if (error instanceof DataError) throw error;
        // The message can name a file inside a folder.
        const why =
          errorCode(error) === 'ENOENT'
            ? 'it does not exist'
            : fromData(errorMessage(error), notData(errorCode(error) ?? 'unknown error'));
        throw new DataError('DataUnreachable', safe`${notData(file)} cannot be read (${why}). ${notData(fix)}`, {
          cause: error,
        });
      }
    },
    async fingerprint(folders) {
      // Kubernetes replaces the folder of a ConfigMap when it changes.
      const location = await realpath(inside(volumeOf(folders), file));
      const found = await stat(location);
      return `${location} ${found.isDirectory() ? await folderDigest(location) : `${found.size} ${found.mtimeMs}`}`;
    },
  };
}

/** @throws DataError if there is no such folder */
export function mounted(folder: string | undefined, volume: string): string {
  if (folder !== undefined) return folder;
  throw new DataError('DataUnreachable', safe`The ${notData(volume)} is not mounted in this pod. Restart the pod.`);
}

/** Joins the paths. @throws DataError if `file` is outside of `directory` */
function inside(directory: string, file: string): string {
  const joined = path.resolve(directory, file);
  if (joined.startsWith(path.resolve(directory) + path.sep)) return joined;
  throw new DataError(
    'DataUnreachable',
    safe`${notData(file)} is not inside the volume. Set data.source to a path without "..".`,
  );
}

async function read(volume: string, file: string, options: OpenOptions): Promise<Opened> {
  // Mounted ConfigMaps consist of links inside the volume. A link to outside could read other mounts.
  const location = await realpath(inside(volume, file));
  if (!location.startsWith((await realpath(volume)) + path.sep)) {
    throw new DataError(
      'DataUnreachable',
      safe`${notData(file)} is a link to a file outside of the volume. Put the file itself into the volume.`,
    );
  }
  // Checked before opening, because opening a pipe would wait for its writer.
  const found = await stat(location);
  if (found.isDirectory()) {
    if (options.sha256 === undefined) return { bytes: { folder: location }, digest: await folderDigest(location) };
    throw new DataError(
      'DataDigestMismatch',
      safe`${notData(file)} is a folder, so data.sha256 cannot be checked. Remove data.sha256, or pack the folder as a tar.gz.`,
    );
  }
  if (!found.isFile()) throw new DataError('DataUnreachable', safe`${notData(file)} is neither a file nor a folder.`);
  const handle = await open(location, 'r');
  let isKept = false;
  try {
    const { size } = await handle.stat();
    if (size > options.maxBytes) throw tooLarge(notData(file), options.maxBytes);
    if (size > options.memoryBytes && options.sha256 === undefined) {
      isKept = true;
      options.opened.push(handle);
      return { bytes: { descriptor: handle.fd, size }, digest: await sampledDigest(handle, size) };
    }
    const parts = handle.createReadStream({ autoClose: false, highWaterMark: COPY_BYTES });
    const { bytes, sha256 } = await storeBytes(parts, notData(file), options, (done) => options.onPart(done, size));
    options.verify(sha256);
    return { bytes, digest: sha256 };
  } finally {
    if (!isKept) await handle.close();
  }
}
