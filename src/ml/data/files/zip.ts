import { crc32 } from 'node:zlib';
import yauzl, { type Entry, type ZipFile } from 'yauzl';
import { errorMessage } from '../../../lib/base/index.ts';
import { DataError } from '../errors.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import { linkedPath } from './archive-links.ts';
import { type ByteSource, readAll, storedSize, unpackedTooLarge } from './byte-source.ts';
import { type DataLimits, unpackedLimit } from './limits.ts';
import { shownPath } from './shown-path.ts';

const MAX_TARGET_BYTES = 4096;

/** A file in an archive or folder. */
export interface ArchivedFile {
  /** Path in the archive, with `/`. */
  readonly path: string;
  readonly size: number;
  readonly isFolder: boolean;
  /** For a link: the path of its target in the archive or folder, empty if that is outside. Links have no bytes. */
  readonly linkTo?: string | undefined;
  /** Its content. It can be read once, and only before the next file is requested. */
  bytes(): AsyncIterable<Buffer>;
}

/** Whether a file is content: not a hidden file, nor one that macOS adds to archives. */
export const isContent = (path: string): boolean =>
  !path.split('/').some((step) => (step.startsWith('.') && step !== '.') || step === '__MACOSX');

export const isZip = (head: Buffer): boolean =>
  head.length >= 4 &&
  head[0] === 0x50 &&
  head[1] === 0x4b &&
  (head.readUInt16LE(2) === 0x0403 || head.readUInt16LE(2) === 0x0605);

/**
 * The files in a zip, in the order of its directory. Sizes, names and checksums are checked. The total unpacked size is checked before
 * anything is unpacked.
 * @throws DataError
 */
export async function* zipEntries(source: ByteSource, limits: DataLimits): AsyncGenerator<ArchivedFile> {
  const limit = unpackedLimit(storedSize(source), limits);
  let total = 0;
  const zip = await opened(source);
  try {
    for await (const entry of zip.eachEntry()) {
      total += entry.uncompressedSize;
      if (total > limit) throw unpackedTooLarge(source.name, limit);
      if (entry.isEncrypted()) {
        throw new DataError(
          'DataMalformed',
          safe`${shownPath(entry.fileName)} in ${source.name} is encrypted. Pack it without a password.`,
        );
      }
      const bytes = () => bytesOf(zip, entry, source);
      yield {
        path: entry.fileName,
        size: entry.uncompressedSize,
        isFolder: entry.fileName.endsWith('/'),
        linkTo: isLink(entry) ? await targetOf(entry, bytes()) : undefined,
        bytes,
      };
    }
  } catch (error) {
    throw broken(error, source.name);
  }
}

/** Whether an entry is a link. Zips from Unix have the mode of a file in the upper half of its attributes. */
const isLink = ({ externalFileAttributes }: Entry): boolean => ((externalFileAttributes >>> 16) & 0xf000) === 0xa000;

/** The target of a link, which is stored as its content. */
async function targetOf(entry: Entry, bytes: AsyncIterable<Buffer>): Promise<string> {
  if (entry.uncompressedSize > MAX_TARGET_BYTES) return '';
  return linkedPath(entry.fileName, (await readAll(bytes)).toString());
}

/** The zip must not be closed, because that would close the caller's descriptor. */
async function opened(source: ByteSource): Promise<ZipFile> {
  try {
    return source.memory === undefined
      ? await yauzl.fromFdPromise(source.descriptor ?? -1, { autoClose: false })
      : await yauzl.fromBufferPromise(source.memory);
  } catch (error) {
    throw broken(error, source.name);
  }
}

async function* bytesOf(zip: ZipFile, entry: Entry, { name: file, onRead }: ByteSource): AsyncGenerator<Buffer> {
  let checksum = 0;
  let size = 0;
  try {
    const stream = await zip.openReadStreamPromise(entry);
    for await (const part of stream as AsyncIterable<Buffer>) {
      checksum = crc32(part, checksum);
      size += part.length;
      onRead?.(entry.relativeOffsetOfLocalHeader + (entry.compressedSize * size) / entry.uncompressedSize);
      yield part;
    }
  } catch (error) {
    throw broken(error, safe`${shownPath(entry.fileName)} in ${file}`);
  }
  if (size !== entry.uncompressedSize || checksum !== entry.crc32) {
    throw new DataError(
      'DataMalformed',
      safe`${shownPath(entry.fileName)} in ${file} is damaged: its checksum is wrong. Pack or copy it again.`,
    );
  }
}

function broken(error: unknown, what: SafeText): DataError {
  if (error instanceof DataError) return error;
  const why = errorMessage(error).split('\n')[0];
  const reason = /truncated|EOF|not enough bytes|signature not found|unexpected end/i.test(why ?? '')
    ? 'DataTruncated'
    : 'DataMalformed';
  return new DataError(
    reason,
    safe`${what} is an incomplete or damaged zip file (${fromData(why)}). Pack or copy it again.`,
    {
      cause: error,
    },
  );
}
