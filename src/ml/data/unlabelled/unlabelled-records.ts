/** Reads a file to predict. It can have any format that training takes, and need not have labels. */

import { tmpdir } from 'node:os';
import { recordsName } from '../arrays/array-names.ts';
import { arrayIn as idxArray } from '../arrays/idx.ts';
import { namesIn, npyArray, arrayIn as npzArray } from '../arrays/npz.ts';
import type { OpenArray } from '../arrays/read-records.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { archiveEntries } from '../files/archive.ts';
import { archivedTables } from '../files/archived-table.ts';
import { type ByteSource, unpacked } from '../files/byte-source.ts';
import type { DataBytes } from '../files/data-file.ts';
import { formatOf, type TableFormat, tableFormatOf } from '../files/file-format.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import { shownPath } from '../files/shown-path.ts';
import { unpackedFile } from '../files/unpacked-file.ts';
import { copyPixels } from '../images/copy-pixels.ts';
import { startsLikeImage } from '../images/decode.ts';
import { withEmbeddedImages } from '../images/embedded-images.ts';
import { ImageDecoder } from '../images/image-decoder.ts';
import type { ImageSource } from '../images/image-files.ts';
import { isImageShape } from '../images/image-table.ts';
import { resized } from '../images/resize.ts';
import { hasWebpBesideTables } from '../images/webp-set.ts';
import { inModelNames, onlyForTables } from '../mapping/mapped-table.ts';
import { listed, listedInFull } from '../names.ts';
import { joinParts } from '../parts/join-parts.ts';
import { type TableParts, tablePartsIn } from '../parts/table-parts.ts';
import { sourceOf } from '../read-file.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import { separatorName } from '../text/csv.ts';
import type { DialectSpec } from '../text/dialect.ts';
import { namesClassesBy } from '../typed/class-labels.ts';
import { openTable } from '../typed/open-table.ts';
import { type IsIgnored, shownName } from '../typed/typed-table.ts';
import { arrayRecords } from './array-records.ts';
import { withMappedInputs } from './mapped-inputs.ts';
import type { UnlabelledOptions, UnlabelledRecord } from './model-inputs.ts';
import { tableRecords, unusedColumns } from './table-records.ts';
import { eachImage, type Images, imagesIn } from './unlabelled-images.ts';

/** A user's machine has more memory than a validator, enough to decode photos of 50 megapixels at their full size. */
export const USER_CONTEXT: ReadContext = { limits: { ...DEFAULT_DATA_LIMITS, pixels: 52_000_000 }, scratch: tmpdir() };

type FileOptions = Pick<UnlabelledOptions, 'dialect' | 'sheet' | 'keep' | 'onNote' | 'classLabels' | 'mapping'> &
  Partial<Pick<UnlabelledOptions, 'schema'>>;

/** What is made of each kind of file. */
interface Readers<T> {
  readonly isIgnored: IsIgnored | undefined;
  /** Whether the model has learned from images. */
  readonly takesImages: boolean;
  /** @param reopen opens the same file with another separator */
  table(table: CellTable, reopen: (separator: DialectSpec['separator']) => Promise<CellTable>): AsyncGenerator<T>;
  images(images: Images, source: ImageSource): AsyncGenerator<T>;
  array(array: OpenArray): AsyncGenerator<T>;
}

/**
 * The records of a file or folder, in their order, as instances for a model.
 * @throws DataError that names the row and the fix
 */
export function unlabelledRecords(
  file: DataBytes,
  name: SafeText,
  options: UnlabelledOptions,
  context: ReadContext = USER_CONTEXT,
): AsyncGenerator<UnlabelledRecord> {
  const refuse = (): never => {
    throw onlyForTables(name);
  };
  return readUnlabelled(file, name, options, context, {
    isIgnored: unusedColumns(options),
    takesImages: options.schema?.image !== undefined,
    table: (table) => tableRecords(withMappedInputs(table, options), options),
    images: (images, source) => (options.mapping ? refuse() : imageRecords(images, source, options, context)),
    array: (array) => (options.mapping ? refuse() : arrayRecords(array, name, options, context)),
  });
}

/** Detects the format of a file, and passes it to the reader for its kind. @throws DataError */
export async function* readUnlabelled<T>(
  file: DataBytes,
  name: SafeText,
  options: FileOptions,
  context: ReadContext,
  readers: Readers<T>,
): AsyncGenerator<T> {
  const allImages = (source: ImageSource) => readers.images(imagesIn(source, options, context), source);
  const table = (source: ByteSource, format: TableFormat) => recordsIn(source, format, options, context, readers);
  const hasWebp = async (source: ImageSource) => readers.takesImages && hasWebpBesideTables(source, 1, context);
  const embedded = async (source: ImageSource) =>
    readers.takesImages ? withEmbeddedImages(source, { choose: testTables }, context) : undefined;
  if ('folder' in file) {
    const folder = { folder: file.folder, name };
    const inTable = await embedded(folder);
    if (inTable !== undefined) return yield* allImages(inTable);
    if (await hasWebp(folder)) return yield* allImages(folder);
    const parts = await tablePartsIn(folder, { mayBeImages: true, choose: testTables }, context);
    return yield* parts === undefined ? allImages(folder) : recordsInParts(parts, options, readers);
  }
  const source = sourceOf(file, name);
  if (startsLikeImage(source.read(0, 12))) {
    const image = { path: name, size: source.size, isFolder: false, bytes: () => unpacked(source, context.limits) };
    return yield* readers.images([image], source);
  }
  const format = await formatOf(source, 'auto', context);
  const inTable = format === 'parquet' || format === 'archivedTable' ? await embedded(source) : undefined;
  if (inTable !== undefined) return yield* allImages(inTable);
  switch (format) {
    case 'images':
      return yield* allImages(source);
    case 'archivedTable': {
      if (await hasWebp(source)) return yield* allImages(source);
      const parts = await tablePartsIn(source, { choose: testTables }, context);
      return yield* parts === undefined
        ? archivedRecords(source, options, context, table)
        : recordsInParts(parts, options, readers);
    }
    case 'idx':
      return yield* readers.array(idxArray(source, context));
    case 'npy':
      return yield* readers.array(npyArray(source, context));
    case 'npz': {
      const names = await namesIn(source, context);
      const array = recordsName(names, name);
      if (names.length > 1) options.onNote(`The records are in array ${shownName(array)}.`);
      return yield* readers.array(npzArray(source, array, context));
    }
    default:
      return yield* table(source, format);
  }
}

async function* recordsIn<T>(
  source: ByteSource,
  format: TableFormat,
  options: FileOptions,
  context: ReadContext,
  { table, isIgnored }: Readers<T>,
): AsyncGenerator<T> {
  // The file may come from another program than the training data, so its separator is detected.
  const dialect = {
    sheet: options.sheet,
    decimal: format === 'csv' ? options.dialect?.decimal : undefined,
    encoding: options.dialect?.encoding,
  };
  const open = (separator?: DialectSpec['separator']) =>
    openTable(
      source,
      format,
      inModelNames(
        {
          dialect: { ...dialect, separator },
          isIgnored,
          keepsDigits: options.keep !== undefined,
          namesClasses: namesClassesBy(options),
        },
        options.mapping,
      ),
      context,
    );
  yield* table(await detected(open, options), open);
}

async function* recordsInParts<T>(
  parts: TableParts,
  options: FileOptions,
  { table, isIgnored }: Readers<T>,
): AsyncGenerator<T> {
  const dialect = { sheet: options.sheet, decimal: options.dialect?.decimal, encoding: options.dialect?.encoding };
  const open = (separator?: DialectSpec['separator']) =>
    joinParts(
      parts,
      inModelNames(
        {
          format: 'auto' as const,
          dialect: { ...dialect, separator },
          isIgnored,
          keepsDigits: options.keep !== undefined,
          namesClasses: namesClassesBy(options),
        },
        options.mapping,
      ),
    );
  yield* table(await detected(open, options), open);
}

/** Opens a table with the separator that is detected. If two fit, and the Model names one of them, that is taken. */
async function detected(
  open: (separator?: DialectSpec['separator']) => Promise<CellTable>,
  { dialect }: FileOptions,
): Promise<CellTable> {
  const table = await open();
  const { rival } = table.dialect;
  const named = dialect?.separator;
  return rival !== undefined && (named === 'blanks' || named === separatorName(rival)) ? open(named) : table;
}

/** Those with `test` in their name, or else all. */
export function testTables(tables: readonly string[]): readonly string[] {
  const tests = tables.filter((path) => /(^|\/)(x[-_ ]?)?test[^/]*$/i.test(path));
  return tests.length > 0 ? tests : tables;
}

/** The only table of an archive, or else the only one with `test` in its name. */
async function* archivedRecords<T>(
  source: ByteSource,
  options: FileOptions,
  context: ReadContext,
  read: (table: ByteSource, format: TableFormat) => AsyncGenerator<T>,
): AsyncGenerator<T> {
  const { names: tables, skipped } = await archivedTables(source, context);
  const [path, other] = testTables(tables);
  if (other !== undefined) {
    throw new DataError(
      'DataMalformed',
      safe`${source.name} has ${tables.length} tables: ${fromData(listed(tables.map(shownName)))}. Unpack the one to predict.`,
    );
  }
  for await (const entry of archiveEntries(source, context)) {
    if (entry.path !== path) continue;
    const unused = [...tables.filter((one) => one !== path), ...skipped];
    if (unused.length > 0)
      options.onNote(`The table is ${shownName(path)} in ${source.name}. Not used: ${listedInFull(unused)}.`);
    const file = await unpackedFile(safe`${shownPath(path)} in ${source.name}`, entry.bytes(), context);
    try {
      const table = { ...file.source, archiveSize: source.size };
      return yield* read(table, await tableFormatOf(table, context));
    } finally {
      file.close();
    }
  }
}

async function* imageRecords(
  images: Images,
  source: ImageSource,
  { schema, shape, columns, onNote }: UnlabelledOptions,
  context: ReadContext,
): AsyncGenerator<UnlabelledRecord> {
  const size = schema?.image ?? shape ?? [];
  const [height = 0, width = 0, channels = 1] = size;
  if (!isImageShape(size) || height * width * channels !== columns) {
    throw new DataError(
      'DataShapeMismatch',
      safe`The model does not take images: its records are ${columns} numbers. Use a table or an array instead of ${source.name}.`,
    );
  }
  const decoder = new ImageDecoder(source, context);
  const pixels = new Float32Array(columns);
  for await (const { image, ...place } of eachImage(images, source, { onNote }, (entry) => decoder.decode(entry))) {
    if (image !== undefined) copyPixels(resized(image, height, width), channels, image.isGrey, pixels);
    yield { ...place, instance: image && Array.from(pixels) };
  }
}
