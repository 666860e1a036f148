/** Finds out what kind of file or folder the data are, and opens them for the reader of that kind. */
import { readIdx } from './arrays/idx.ts';
import { readNpy, readNpz } from './arrays/npz.ts';
import type { Dataset, ReadContext } from './dataset.ts';
import { DataError, ImageColumnError } from './errors.ts';
import { readArchivedTable } from './files/archived-table.ts';
import { type ByteSource, diskSource, memorySource, watchedSource } from './files/byte-source.ts';
import type { DataBytes, DataFile } from './files/data-file.ts';
import { formatOf, isTable, type TableFormat, tableFormatOf } from './files/file-format.ts';
import { withEmbeddedImages } from './images/embedded-images.ts';
import { hasGivenFolders } from './images/given-folders.ts';
import type { ImageSource } from './images/image-files.ts';
import { inModelNames, mappedTable, onlyForTables } from './mapping/mapped-table.ts';
import { withDialectCause } from './own/stated-dialect.ts';
import { givenPartsIn, noGivenSets } from './parts/given-parts.ts';
import { joinParts } from './parts/join-parts.ts';
import { type TableParts, tablePartsIn } from './parts/table-parts.ts';
import { notData, type SafeText, safe, withoutData } from './safe-text.ts';
import type { TableSpec } from './table-spec.ts';
import type { CellTable } from './text/cell-table.ts';
import type { CsvOptions } from './text/csv.ts';
import { readSeparateLabels } from './text/separate-labels.ts';
import { namesClassesBy } from './typed/class-labels.ts';
import { openTable } from './typed/open-table.ts';
import { type IsIgnored, ignoring } from './typed/typed-table.ts';

/** What is made of each kind of file. */
export interface FileReaders<T> {
  /** Columns of a table that need not be readable. Default: those of `data.ignore`. */
  readonly isIgnored?: IsIgnored | undefined;
  table(table: CellTable, wanted: CsvOptions): Promise<T>;
  images(source: ImageSource, labels: ByteSource | undefined): Promise<T>;
  arrays(read: () => Promise<Dataset>): Promise<T>;
}

/**
 * Detects the format of a file, and passes it to the reader for its kind.
 * @param fileName as the user has given it
 * @throws DataError
 */
export async function readFile<T extends { readonly notes?: readonly string[] | undefined }>(
  file: DataFile,
  fileName: string,
  spec: TableSpec,
  context: ReadContext,
  given: FileReaders<T>,
): Promise<T> {
  const name = notData(fileName);
  const readers = withMapping(given, name, spec);
  try {
    return await readByFormat(file, name, spec, context, readers);
  } catch (error) {
    if (!(error instanceof ImageColumnError) || 'records' in file) throw withoutData(error);
    const source = 'folder' in file ? { ...file, name } : watchedSource(sourceOf(file, name), context.onProgress);
    const parts = spec.splitWay?.kind === 'given' ? await givenPartsOf(file, name, spec, context) : undefined;
    const options = { parts, isIgnored: ignoring(spec.ignore), namesClasses: namesClassesBy(spec) };
    const images = await withEmbeddedImages(source, options, context);
    if (images === undefined) throw error;
    return readers.images(images, undefined);
  }
}

/** Readers that get the cells of a table as the owner's mapping makes them. */
function withMapping<T>(readers: FileReaders<T>, name: SafeText, spec: TableSpec): FileReaders<T> {
  const { mapping, own } = spec;
  const refuse = (): Promise<T> => Promise.reject(onlyForTables(name));
  return {
    ...readers,
    ...(mapping && { images: refuse, arrays: refuse }),
    async table(stored, wanted) {
      try {
        const { table, storedWidth } = mappedTable(stored, { ...wanted, mapping, own });
        const isMoved = storedWidth !== undefined && wanted.label === 'last';
        return await readers.table(table, isMoved ? { ...wanted, label: String(storedWidth) } : wanted);
      } catch (error) {
        throw own === undefined ? error : withDialectCause(error, stored, spec);
      }
    },
  };
}

async function readByFormat<T extends { readonly notes?: readonly string[] | undefined }>(
  file: DataFile,
  name: SafeText,
  spec: TableSpec,
  context: ReadContext,
  readers: FileReaders<T>,
): Promise<T> {
  const { records, labels } = 'records' in file ? file : { records: file, labels: undefined };
  const labelFile = labels === undefined || 'folder' in labels ? undefined : labelsSource(labels, spec);
  const isUnused = readers.isIgnored ?? ignoring(spec.ignore);
  const isSplitColumn = ignoring([spec.splitWay?.column ?? [], spec.groupColumn ?? []].flat());
  const isIgnored = (column: string): boolean => isUnused(column) && !isSplitColumn(column);
  const options = inModelNames(
    { format: spec.format, dialect: spec.dialect, isIgnored, namesClasses: namesClassesBy(spec) },
    spec.mapping,
  );
  const readParts = async (parts: TableParts): Promise<T> =>
    readers.table(await joinParts(parts, options), await tableSpec(spec, labelFile, context));
  if (spec.splitWay?.kind === 'given') {
    const parts = await givenPartsOf(records, name, spec, context);
    if (parts !== undefined) return readParts(parts);
    const images = await givenImagesOf(file, name, spec, context);
    if (images === undefined) throw noGivenSets(name);
    return readers.images(images, labelFile);
  }
  if ('folder' in records) {
    const mayBeTable = spec.format === 'auto' || isTable(spec.format);
    const parts =
      mayBeTable && (await tablePartsIn({ ...records, name }, { mayBeImages: spec.format === 'auto' }, context));
    if (parts) return readParts(parts);
    if (spec.format !== 'auto' && spec.format !== 'images') {
      throw new DataError(
        'DataFormatUnknown',
        safe`${name} is a folder, but data.format is ${spec.format}. Give the path of a file in it.`,
      );
    }
    return readers.images({ folder: records.folder, name }, labelFile);
  }
  const source = watchedSource(sourceOf(records, name), context.onProgress);
  const format = await formatOf(source, spec.format, context);
  const read = async (table: ByteSource, as: TableFormat, wanted: CsvOptions): Promise<T> =>
    readers.table(await openTable(table, as, options, context), wanted);
  switch (format) {
    case 'csv':
    case 'parquet':
    case 'jsonl':
    case 'xlsx':
      return read(source, format, await tableSpec(spec, labelFile, context));
    case 'archivedTable': {
      const parts = await tablePartsIn(source, {}, context);
      if (parts !== undefined) return readParts(parts);
      const own = await tableSpec(spec, labelFile, context);
      return readArchivedTable(source, context, async (table, companions) =>
        read(table, await tableFormatOf(table, context, spec.format), { ...companions, ...own }),
      );
    }
    case 'npy':
      return readers.arrays(() => readNpy(source, spec, context));
    case 'npz':
      return readers.arrays(() => readNpz(source, spec, context));
    case 'images':
      return readers.images(source, labelFile);
    case 'idx':
      if (labelFile === undefined) {
        throw new DataError(
          'DataMalformed',
          safe`${name} is an IDX file, which has no labels. Set data.labels.file to the file with the labels.`,
        );
      }
      return readers.arrays(() => readIdx(source, labelFile, spec, context));
  }
}

/** Whether a file comes with tables or folders of images for `data.split.given`. @throws DataError */
export async function hasGivenSets(
  file: DataFile,
  name: SafeText,
  spec: TableSpec,
  context: ReadContext,
): Promise<boolean> {
  const parts = 'records' in file ? undefined : await givenPartsOf(file, name, spec, context);
  return (parts ?? (await givenImagesOf(file, name, spec, context))) !== undefined;
}

/** Undefined unless the file has images in folders such as train and test. @throws DataError */
async function givenImagesOf(
  file: DataFile,
  name: SafeText,
  { format }: TableSpec,
  context: ReadContext,
): Promise<ImageSource | undefined> {
  if (format !== 'auto' && format !== 'images') return undefined;
  const records = 'records' in file ? file.records : file;
  const source =
    'folder' in records ? { folder: records.folder, name } : watchedSource(sourceOf(records, name), context.onProgress);
  return (await hasGivenFolders(source, 'records' in file, context)) ? source : undefined;
}

/** The tables for training, validation and testing; undefined unless the file is a folder or an archive with such. @throws DataError */
async function givenPartsOf(
  file: DataBytes,
  name: SafeText,
  { format }: Pick<TableSpec, 'format'>,
  context: ReadContext,
): Promise<TableParts | undefined> {
  if (format === 'images') return undefined;
  if ('folder' in file) return givenPartsIn({ ...file, name }, format === 'auto', context);
  const source = watchedSource(sourceOf(file, name), context.onProgress);
  return (await formatOf(source, format, context)) === 'archivedTable'
    ? givenPartsIn(source, false, context)
    : undefined;
}

/** The spec for a table, with the labels if they are in a separate file. */
async function tableSpec(spec: TableSpec, labels: ByteSource | undefined, context: ReadContext): Promise<CsvOptions> {
  if (labels === undefined) return spec;
  return { ...spec, beside: await readSeparateLabels(labels, context, spec) };
}

const labelsSource = (labels: Exclude<DataBytes, { readonly folder: string }>, spec: TableSpec): ByteSource =>
  sourceOf(labels, notData(spec.labels?.file ?? 'the labels'));

export function sourceOf(bytes: Exclude<DataBytes, { readonly folder: string }>, name: SafeText): ByteSource {
  return bytes instanceof Uint8Array ? memorySource(name, bytes) : diskSource(name, bytes.descriptor, bytes.size);
}
