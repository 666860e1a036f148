import type { ModelData } from '../../../api/index.ts';
import { isIdx } from '../arrays/idx.ts';
import { isNpy } from '../arrays/npy.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { isImage, isPngOrJpeg } from '../images/image-index.ts';
import { isJson } from '../json/json-values.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import { isText, strayCharacter } from '../text/control-characters.ts';
import { archiveEntries } from './archive.ts';
import { isDoubtfulTable, mayBeTable } from './archived-table.ts';
import { ByteReader, type ByteSource, isGzip, unpacked } from './byte-source.ts';
import { type ForeignFormat, foreignFormat, foreignZip } from './foreign-format.ts';
import { shownPath } from './shown-path.ts';
import { isTar } from './tar.ts';
import { isContent, isZip } from './zip.ts';

export type TableFormat = 'csv' | 'parquet' | 'jsonl' | 'xlsx';
/** The detected format of a file. `npy` is one array, `npz` several; `archivedTable` is a table in a zip or tar. */
export type FoundFormat = TableFormat | 'archivedTable' | 'npy' | 'npz' | 'idx' | 'images';
type Container = 'zip' | 'tar' | 'npy' | 'idx' | 'text' | 'parquet' | 'jsonl' | 'xlsx' | 'unknown';

const HEAD_BYTES = 1024;
/** An ARFF file can begin with a long description. */
const COMMENT_BYTES = 256 * 1024;
const ARCHIVE = /\.(zip|tar|tgz|tar\.gz)$/i;
const CONTAINERS: Readonly<Record<Exclude<ModelData['format'], 'auto'>, readonly Container[]>> = {
  csv: ['text', 'zip', 'tar'],
  parquet: ['parquet', 'zip', 'tar'],
  jsonl: ['jsonl', 'zip', 'tar'],
  xlsx: ['xlsx', 'zip', 'tar'],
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
  parquet: 'a Parquet file',
  jsonl: 'JSON',
  xlsx: 'an Excel workbook',
  unknown: 'of an unknown format',
};
const ADVICE =
  'Use a table (CSV, Parquet, JSON Lines or XLSX), a file from numpy.savez, IDX files, or a zip or tar of PNG, JPEG or WebP images';

/**
 * Detects the format of a file from its content, not from its name.
 * @throws DataError if the format is unknown, or differs from `wanted`
 */
export async function formatOf(
  source: ByteSource,
  wanted: ModelData['format'],
  context: ReadContext,
): Promise<FoundFormat> {
  const container = await containerOf(source, context);
  if (wanted !== 'auto') {
    if (!CONTAINERS[wanted].includes(container)) throw other(source.name, NAMES[container], wanted);
    if (isTable(wanted) && (container === 'zip' || container === 'tar')) {
      if (await holdsTable(source, context)) return 'archivedTable';
      throw other(source.name, safe`${notData(NAMES[container])} without a table`, wanted);
    }
    return wanted === 'npz' && container === 'npy' ? 'npy' : wanted;
  }
  switch (container) {
    case 'text':
      return 'csv';
    case 'parquet':
    case 'jsonl':
    case 'xlsx':
    case 'npy':
    case 'idx':
      return container;
    case 'tar':
    case 'zip':
      return formatOfArchive(source, container, context);
    case 'unknown':
      throw new DataError('DataFormatUnknown', safe`${source.name} is ${notData(NAMES.unknown)}. ${ADVICE}.`);
  }
}

export const isTable = (format: string): format is TableFormat => ['csv', 'parquet', 'jsonl', 'xlsx'].includes(format);

/** Whether a file is a zip or a tar. @throws DataError */
export const isArchive = async (source: ByteSource, context: ReadContext): Promise<boolean> =>
  ['zip', 'tar'].includes(await containerOf(source, context));

/** The format of a file that must be a table. @throws DataError if it is something else, or differs from `wanted` */
export async function tableFormatOf(
  source: ByteSource,
  context: ReadContext,
  wanted: ModelData['format'] = 'auto',
): Promise<TableFormat> {
  const container = await containerOf(source, context);
  const format = container === 'text' ? 'csv' : container;
  if (!isTable(format)) {
    throw new DataError(
      'DataFormatUnknown',
      safe`${source.name} is ${notData(NAMES[container])}, but it must be a table. Save it as CSV.`,
    );
  }
  if (wanted !== 'auto' && wanted !== format) throw other(source.name, NAMES[container], wanted);
  return format;
}

const other = (name: SafeText, found: string, wanted: string): DataError =>
  new DataError(
    'DataFormatUnknown',
    safe`${name} is ${notData(found)}, but data.format is ${notData(wanted)}. Set data.format to auto, or use another file.`,
  );

const unsupported = (name: SafeText, { name: format, fix }: ForeignFormat): DataError =>
  new DataError('DataFormatUnknown', safe`${name} is ${notData(format)}, which cannot be read. ${notData(fix)}`);

async function holdsTable(source: ByteSource, context: ReadContext): Promise<boolean> {
  for await (const entry of archiveEntries(source, context))
    if (mayBeTable(entry) || isDoubtfulTable(entry)) return true;
  return false;
}

/** Whether a zip is an XLSX file. Other archives are recognized by their first file. */
async function isWorkbook(source: ByteSource, context: ReadContext): Promise<boolean> {
  for await (const { path } of archiveEntries(source, context)) {
    if (path === 'xl/workbook.xml') return true;
    if (!/^(\[|(xl|_rels|docProps|docMetadata|customXml|customUI)\/)/.test(path)) break;
  }
  return false;
}

async function containerOf(source: ByteSource, context: ReadContext): Promise<Container> {
  const stored = source.read(0, HEAD_BYTES);
  if (isZip(stored)) return (await isWorkbook(source, context)) ? 'xlsx' : 'zip';
  // A table can start with a column PAR1.
  if (stored.toString('latin1', 0, 4) === 'PAR1' && !isText(stored)) return 'parquet';
  await using reader = new ByteReader(unpacked(source, context.limits));
  const head = await reader.take(HEAD_BYTES);
  if (isNpy(head) && !isGzip(source)) return 'npy';
  if (isTar(head)) return 'tar';
  if (isIdx(head)) return 'idx';
  const hasText = isText(head);
  if (hasText && isJson(head)) return 'jsonl';
  const hasComments = hasText && /^\s*%/.test(head.toString());
  const foreign = foreignFormat(hasComments ? Buffer.concat([head, await reader.take(COMMENT_BYTES)]) : head, hasText);
  if (foreign !== undefined) throw unsupported(source.name, foreign);
  if (hasText) return 'text';
  const stray = strayCharacter(head, source.name);
  if (stray !== undefined) throw stray;
  return 'unknown';
}

async function formatOfArchive(
  source: ByteSource,
  container: 'tar' | 'zip',
  context: ReadContext,
): Promise<FoundFormat> {
  let hasTable = false;
  let hasWebp = false;
  let mayHaveTable = false;
  let inner: string | undefined;
  for await (const entry of archiveEntries(source, context)) {
    if (container === 'zip' && entry.path === 'xl/workbook.xml') return 'xlsx';
    const foreign = container === 'zip' ? foreignZip(entry.path) : undefined;
    if (foreign !== undefined) throw unsupported(source.name, foreign);
    if (ARCHIVE.test(entry.path) && isContent(entry.path)) inner ??= entry.path;
    if (container === 'zip' && entry.path.endsWith('.npy') && isContent(entry.path)) return 'npz';
    if (isPngOrJpeg(entry.path) && !/^(docProps|xl\/media)\//.test(entry.path)) return 'images';
    hasTable ||= mayBeTable(entry);
    mayHaveTable ||= isDoubtfulTable(entry);
    hasWebp ||= isImage(entry.path) && !isPngOrJpeg(entry.path);
  }
  if (hasTable) return 'archivedTable';
  if (hasWebp) return 'images';
  if (inner !== undefined) {
    throw new DataError(
      'DataFormatUnknown',
      safe`${source.name} contains the archive ${shownPath(inner)}. Unpack it, and use that archive.`,
    );
  }
  if (mayHaveTable) return 'archivedTable';
  throw new DataError(
    'DataFormatUnknown',
    safe`${source.name} is ${notData(NAMES[container])} without tables, arrays or images. ${ADVICE}.`,
  );
}
