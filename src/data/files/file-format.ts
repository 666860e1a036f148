import { isIdx } from '../arrays/idx.ts';
import { isNpy } from '../arrays/npy.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { isImage } from '../images/images.ts';
import { isText, strayCharacter } from '../text/control-characters.ts';
import { archiveEntries } from './archive.ts';
import { mayBeTable } from './archived-table.ts';
import { ByteReader, type ByteSource, isGzip, unpacked } from './byte-source.ts';
import { type ForeignFormat, foreignFormat, foreignZip } from './foreign-format.ts';
import { isTar } from './tar.ts';
import { isContent, isZip } from './zip.ts';

/** The detected format of a file. `npy` is one array, `npz` several; `archivedCsv` is a table in a zip or tar. */
export type FoundFormat = 'csv' | 'archivedCsv' | 'npy' | 'npz' | 'idx' | 'images';
type Container = 'zip' | 'tar' | 'npy' | 'idx' | 'text' | 'unknown';

const HEAD_BYTES = 1024;
const ARCHIVE = /\.(zip|tar|tgz|tar\.gz)$/i;
const CONTAINERS: Readonly<Record<'csv' | 'npz' | 'idx' | 'images', readonly Container[]>> = {
  csv: ['text', 'zip', 'tar'],
  npz: ['zip', 'npy'],
  idx: ['idx'],
  images: ['zip', 'tar'],
};
const NAMES: Readonly<Record<Container, string>> = {
  zip: 'a zip file',
  tar: 'a tar file',
  npy: 'a NumPy array',
  idx: 'an IDX file',
  text: 'text',
  unknown: 'of an unknown format',
};
const ADVICE =
  'Use a CSV file, a file from numpy.savez, IDX files, or a zip or tar with a folder of PNG or JPEG images for each class';

/**
 * Detects the format of a file from its content, not from its name.
 * @throws DataError if the format is unknown, or differs from `wanted`
 */
export async function formatOf(
  source: ByteSource,
  wanted: 'auto' | 'csv' | 'npz' | 'idx' | 'images',
  context: ReadContext,
): Promise<FoundFormat> {
  const container = await containerOf(source, context);
  if (wanted !== 'auto') {
    if (!CONTAINERS[wanted].includes(container)) throw other(source.name, NAMES[container], wanted);
    if (wanted === 'csv' && container !== 'text') {
      if (await holdsTable(source, context)) return 'archivedCsv';
      throw other(source.name, `${NAMES[container]} without a table`, wanted);
    }
    return wanted === 'npz' && container === 'npy' ? 'npy' : wanted;
  }
  switch (container) {
    case 'text':
      return 'csv';
    case 'npy':
    case 'idx':
      return container;
    case 'tar':
    case 'zip':
      return formatOfArchive(source, container, context);
    case 'unknown':
      throw new DataError('DataFormatUnknown', `${source.name} is ${NAMES.unknown}. ${ADVICE}.`);
  }
}

const other = (name: string, found: string, wanted: string): DataError =>
  new DataError(
    'DataFormatUnknown',
    `${name} is ${found}, but data.format is ${wanted}. Set data.format to auto, or use another file.`,
  );

const unsupported = (name: string, { name: format, fix }: ForeignFormat): DataError =>
  new DataError('DataFormatUnknown', `${name} is ${format}, which cannot be read. ${fix}`);

async function holdsTable(source: ByteSource, context: ReadContext): Promise<boolean> {
  for await (const entry of archiveEntries(source, context)) if (mayBeTable(entry)) return true;
  return false;
}

async function containerOf(source: ByteSource, context: ReadContext): Promise<Container> {
  const stored = source.read(0, HEAD_BYTES);
  if (isZip(stored)) return 'zip';
  const reader = new ByteReader(unpacked(source, context.limits));
  try {
    const head = await reader.take(HEAD_BYTES);
    if (isNpy(head) && !isGzip(source)) return 'npy';
    if (isTar(head)) return 'tar';
    if (isIdx(head)) return 'idx';
    const hasText = isText(head);
    const foreign = foreignFormat(head, hasText);
    if (foreign !== undefined) throw unsupported(source.name, foreign);
    if (hasText) return 'text';
    const stray = strayCharacter(head, source.name);
    if (stray !== undefined) throw stray;
    return 'unknown';
  } finally {
    await reader.close();
  }
}

async function formatOfArchive(
  source: ByteSource,
  container: 'tar' | 'zip',
  context: ReadContext,
): Promise<FoundFormat> {
  let hasTable = false;
  let inner: string | undefined;
  for await (const entry of archiveEntries(source, context)) {
    const foreign = container === 'zip' ? foreignZip(entry.path) : undefined;
    if (foreign !== undefined) throw unsupported(source.name, foreign);
    if (ARCHIVE.test(entry.path) && isContent(entry.path)) inner ??= entry.path;
    if (container === 'zip' && entry.path.endsWith('.npy') && isContent(entry.path)) return 'npz';
    if (isImage(entry.path)) return 'images';
    hasTable ||= mayBeTable(entry);
  }
  if (hasTable) return 'archivedCsv';
  if (inner !== undefined) {
    throw new DataError(
      'DataFormatUnknown',
      `${source.name} contains the archive ${inner}. Unpack it, and use that archive.`,
    );
  }
  throw new DataError(
    'DataFormatUnknown',
    `${source.name} is ${NAMES[container]} without tables, arrays or images. ${ADVICE}.`,
  );
}
