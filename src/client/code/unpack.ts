/** Unpacks an upload of code. Anyone who may write a Model can have made it, so nothing in it is trusted. */
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import yauzl, { type Entry } from 'yauzl';
import { failed, reasonOf } from '../errors.ts';
import { bytes, count } from '../numbers.ts';
import { printable } from '../pod/exchange.ts';
import { MAX_CODE_BYTES, MAX_CODE_FILES } from './limits.ts';

const FILE_TYPE = 0o170000;
const SYMBOLIC_LINK = 0o120000;

/**
 * Writes the files of an archive into a folder, which must not exist yet. It writes only regular files and folders, so no path can
 * lead out through a link. yauzl refuses absolute paths, `..`, and entries that are larger than they claim.
 * @returns the number of files
 * @throws CommandError
 */
export async function unpackCode(archive: Uint8Array, into: string): Promise<number> {
  try {
    return await unpack(Buffer.from(archive.buffer, archive.byteOffset, archive.length), into);
  } catch (error) {
    throw failed(
      `Could not unpack the code: ${printable(reasonOf(error))}.`,
      'If the volume has room, send the folder again with murmur train.',
    );
  }
}

async function unpack(archive: Buffer, into: string): Promise<number> {
  const zip = await yauzl.fromBufferPromise(archive, { strictFileNames: true, validateEntrySizes: true });
  if (zip.entryCount > MAX_CODE_FILES) throw new Error(`it has more than ${count(MAX_CODE_FILES)} files`);
  await makeFolder(into);
  const folders = new Set([into]);
  let [files, total] = [0, 0];
  for await (const entry of zip.eachEntry()) {
    total += entry.uncompressedSize;
    if (total > MAX_CODE_BYTES) throw new Error(`its files have more than ${bytes(MAX_CODE_BYTES)}`);
    if ((modeOf(entry) & FILE_TYPE) === SYMBOLIC_LINK) throw new Error(`${entry.fileName} is a symbolic link`);
    let folder = into;
    for (const name of entry.fileName.split('/').slice(0, -1)) {
      folder = join(folder, name);
      if (!folders.has(folder)) await makeFolder(folder);
      folders.add(folder);
    }
    if (entry.fileName.endsWith('/')) continue;
    const content = await buffer(await zip.openReadStreamPromise(entry));
    if (crc32(content) !== entry.crc32) throw new Error(`the checksum of ${entry.fileName} is wrong`);
    const mode = (modeOf(entry) & 0o100) === 0 ? 0o644 : 0o755;
    await writeFile(join(into, entry.fileName), content, { mode, flag: 'wx' });
    files += 1;
  }
  return files;
}

const modeOf = ({ externalFileAttributes }: Entry): number => externalFileAttributes >>> 16;

/** The code may run as another user than the init container, and writes beside its files. */
async function makeFolder(folder: string): Promise<void> {
  await mkdir(folder);
  await chmod(folder, 0o777);
}
