/**
 * A tar reader for untrusted archives. `tar-stream` is not used, because it accepts names of 4 MiB and copies the global pax header
 * for each pax header that follows, which takes quadratic time.
 */
import { DataError } from '../errors.ts';
import { type SafeText, safe } from '../safe-text.ts';
import { linkedPath } from './archive-links.ts';
import { type ByteReader, unpackedTooLarge } from './byte-source.ts';
import type { DataLimits } from './limits.ts';
import type { ArchivedFile } from './zip.ts';

const BLOCK = 512;
const MAX_NAME_BYTES = 64 * 1024;
const CHUNK_BYTES = 64 * 1024;

/** Whether a file starts like a tar. */
export const isTar = (head: Buffer): boolean =>
  head.length >= BLOCK && head.toString('latin1', 257, 262) === 'ustar' && isHeader(head.subarray(0, BLOCK));

/**
 * The files and links in a tar, in order. The format is ustar, with the long names of GNU and pax. Devices are ignored. Files that are
 * not read are skipped.
 * @throws DataError
 */
export async function* tarEntries(
  reader: ByteReader,
  file: SafeText,
  limits: DataLimits,
): AsyncGenerator<ArchivedFile> {
  let long: LongNames = {};
  for (;;) {
    const header = Buffer.from(await reader.take(BLOCK));
    // Some programs omit the two blocks of zeros at the end of a tar.
    if (header.length === 0 || header.every((byte) => byte === 0)) return;
    if (header.length < BLOCK) throw truncated(file);
    if (!isHeader(header)) {
      throw new DataError('DataMalformed', safe`${file} is damaged: a tar header has a wrong checksum. Pack it again.`);
    }
    const size = sizeOf(header);
    if (size === undefined || size > limits.unpackedBytes) throw unpackedTooLarge(file, limits.unpackedBytes);
    const type = String.fromCharCode(header[156] ?? 0);
    const padding = (BLOCK - (size % BLOCK)) % BLOCK;
    if (type === 'x' || type === 'L' || type === 'K') {
      if (size > MAX_NAME_BYTES)
        throw new DataError(
          'DataMalformed',
          safe`${file} has a file name of ${size} bytes, but the limit is ${MAX_NAME_BYTES}. Rename the file.`,
        );
      const stored = Buffer.from(await reader.take(size));
      if (stored.length < size || !(await reader.skip(padding))) throw truncated(file);
      long = { ...long, ...(type === 'x' ? paxNames(stored) : gnuName(stored, type)) };
      continue;
    }
    const name = long.path ?? nameOf(header);
    const target = long.linkpath ?? text(header, 157, 100);
    long = {};
    const isFile = type === '0' || type === '\0' || type === '7';
    let left = size;
    if (isFile || type === '5' || type === '1' || type === '2') {
      yield {
        path: name,
        size,
        isFolder: type === '5',
        // The target of a hard link is relative to the archive, not to the link.
        linkTo: type === '2' ? linkedPath(name, target) : type === '1' ? linkedPath('', target) : undefined,
        async *bytes() {
          while (left > 0) {
            const part = Buffer.from(await reader.take(Math.min(left, CHUNK_BYTES)));
            if (part.length === 0) throw truncated(file);
            left -= part.length;
            yield part;
          }
        },
      };
    }
    if (!(await reader.skip(left + padding))) throw truncated(file);
  }
}

/** Whether a block is a header: its checksum is the sum of all bytes, with spaces in the checksum field. */
function isHeader(header: Buffer): boolean {
  const stored = Number.parseInt(text(header, 148, 8).trim() || 'x', 8);
  let sum = 8 * 0x20;
  for (let i = 0; i < BLOCK; i++) if (i < 148 || i >= 156) sum += header[i] ?? 0;
  return stored === sum;
}

/** The size of a file: octal digits, or a binary number if the first bit is set; undefined for anything else. */
function sizeOf(header: Buffer): number | undefined {
  if (((header[124] ?? 0) & 0x80) !== 0) {
    const size = header.readBigUInt64BE(128);
    return size <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(size) : undefined;
  }
  const digits = text(header, 124, 12).trim();
  if (digits === '') return 0;
  return /^[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : undefined;
}

function nameOf(header: Buffer): string {
  const prefix = text(header, 345, 155);
  const isGnu = text(header, 257, 8).startsWith('ustar  ');
  const name = text(header, 0, 100);
  return prefix === '' || isGnu ? name : `${prefix}/${name}`;
}

/** Names that are too long for the header, and come before it. */
interface LongNames {
  readonly path?: string;
  readonly linkpath?: string;
}

function gnuName(stored: Buffer, type: string): LongNames {
  const name = text(stored, 0, stored.length);
  return type === 'L' ? { path: name } : { linkpath: name };
}

/** The names in a pax header, which has lines of "length key=value". */
function paxNames(records: Buffer): LongNames {
  const names: { path?: string; linkpath?: string } = {};
  for (let at = 0; at < records.length; ) {
    const length = Number.parseInt(records.toString('latin1', at, at + 10), 10);
    if (!(length > 0)) break;
    const record = records.toString('utf8', at, at + length);
    const [, key, value = ''] = /^[0-9]+ ([^=]+)=(.*)\n?$/s.exec(record) ?? [];
    if (key === 'path' || key === 'linkpath') names[key] = value.replace(/\n$/, '');
    at += length;
  }
  return names;
}

function text(header: Buffer, start: number, length: number): string {
  const field = header.subarray(start, start + length);
  const end = field.indexOf(0);
  return field.toString('utf8', 0, end < 0 ? length : end);
}

const truncated = (file: SafeText): DataError =>
  new DataError('DataTruncated', safe`${file} is incomplete. Pack or copy it again.`);
