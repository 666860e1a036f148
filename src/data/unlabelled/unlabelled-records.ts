/** Reads a file to predict. It can have any format that training takes, and need not have labels. */
import { tmpdir } from 'node:os';
import { recordsName } from '../arrays/array-names.ts';
import { arrayIn as idxArray } from '../arrays/idx.ts';
import { readNpyHeader } from '../arrays/npy.ts';
import { namesIn, arrayIn as npzArray } from '../arrays/npz.ts';
import type { OpenArray } from '../arrays/read-records.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { archiveEntries } from '../files/archive.ts';
import { mayBeTable } from '../files/archived-table.ts';
import { ByteReader, type ByteSource, unpacked } from '../files/byte-source.ts';
import type { DataBytes } from '../files/data-file.ts';
import { formatOf, type TableFormat, tableFormatOf } from '../files/file-format.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import { unpackedFile } from '../files/unpacked-file.ts';
import { type ArchivedFile, isContent } from '../files/zip.ts';
import { copyPixels } from '../images/copy-pixels.ts';
import { ImageDecoder } from '../images/image-decoder.ts';
import { filesIn, type ImageSource } from '../images/image-files.ts';
import { checkImageFormat, isImage } from '../images/image-index.ts';
import { isImageShape } from '../images/image-table.ts';
import { isJpeg } from '../images/jpeg.ts';
import { isPng } from '../images/png.ts';
import { resized } from '../images/resize.ts';
import { listed } from '../names.ts';
import { sourceOf } from '../tables.ts';
import { openTable } from '../typed/open-table.ts';
import { shownName } from '../typed/typed-table.ts';
import { arrayRecords } from './array-records.ts';
import type { UnlabelledOptions, UnlabelledRecord } from './model-inputs.ts';
import { tableRecords, unusedColumns } from './table-records.ts';

/** A user's machine has more memory than a validator, enough for photos of 50 megapixels. */
const LIMITS = { ...DEFAULT_DATA_LIMITS, pixels: 52_000_000 };

type Records = AsyncGenerator<UnlabelledRecord>;

/**
 * The records of a file or folder, in their order, as instances for a model.
 * @throws DataError that names the row and the fix
 */
export async function* unlabelledRecords(
  file: DataBytes,
  name: string,
  options: UnlabelledOptions,
  context: ReadContext = { limits: LIMITS, scratch: tmpdir() },
): Records {
  if ('folder' in file) return yield* imagesIn({ folder: file.folder, name }, options, context);
  const source = sourceOf(file, name);
  const head = source.read(0, 8);
  if (isPng(head) || isJpeg(head)) {
    const image = { path: name, size: source.size, isFolder: false, bytes: () => unpacked(source, context.limits) };
    return yield* imageRecords([image], source, options, context);
  }
  const format = await formatOf(source, 'auto', context);
  switch (format) {
    case 'images':
      return yield* imagesIn(source, options, context);
    case 'archivedTable':
      return yield* archivedRecords(source, options, context);
    case 'idx':
      return yield* arrayRecords(idxArray(source, context), name, options, context);
    case 'npy':
      return yield* arrayRecords(npyArray(source, context), name, options, context);
    case 'npz': {
      const names = await namesIn(source, context);
      const array = recordsName(names, name);
      if (names.length > 1) options.onNote(`The records are in array ${shownName(array)}.`);
      return yield* arrayRecords(npzArray(source, array, context), name, options, context);
    }
    default:
      return yield* recordsIn(source, format, options, context);
  }
}

async function* recordsIn(
  source: ByteSource,
  format: TableFormat,
  options: UnlabelledOptions,
  context: ReadContext,
): Records {
  // The file may come from another program than the training data, so its separator is detected.
  const dialect = {
    sheet: options.sheet,
    decimal: format === 'csv' ? options.dialect?.decimal : undefined,
    encoding: options.dialect?.encoding,
  };
  yield* tableRecords(
    await openTable(source, format, { dialect, isIgnored: unusedColumns(options) }, context),
    options,
  );
}

const npyArray =
  (source: ByteSource, { limits }: ReadContext): OpenArray =>
  async (use) => {
    const reader = new ByteReader(unpacked(source, limits));
    try {
      return await use({ reader, ...(await readNpyHeader(reader, source.name)), name: source.name });
    } finally {
      await reader.close();
    }
  };

/** The only table of an archive, or else the only one with `test` in its name. */
async function* archivedRecords(source: ByteSource, options: UnlabelledOptions, context: ReadContext): Records {
  const tables: string[] = [];
  for await (const entry of archiveEntries(source, context)) if (mayBeTable(entry)) tables.push(entry.path);
  const tests = tables.filter((path) => /(^|\/)(x[-_ ]?)?test[^/]*$/i.test(path));
  const [path, other] = tables.length > 1 && tests.length > 0 ? tests : tables;
  if (other !== undefined) {
    throw new DataError(
      'DataMalformed',
      `${source.name} has ${tables.length} tables: ${listed(tables.map(shownName))}. Unpack the one to predict.`,
    );
  }
  for await (const entry of archiveEntries(source, context)) {
    if (entry.path !== path) continue;
    if (tables.length > 1) options.onNote(`The table is ${shownName(path)} in ${source.name}.`);
    const file = await unpackedFile(`${shownName(path)} in ${source.name}`, entry.bytes(), context);
    try {
      const table = { ...file.source, archiveSize: source.size };
      return yield* recordsIn(table, await tableFormatOf(table, context), options, context);
    } finally {
      file.close();
    }
  }
}

function imagesIn(source: ImageSource, options: UnlabelledOptions, context: ReadContext): Records {
  async function* images(): AsyncGenerator<ArchivedFile> {
    for await (const entry of filesIn(source, isImage, context)) {
      if (entry.isFolder || !isContent(entry.path)) continue;
      checkImageFormat(entry.path, source.name);
      if (!isImage(entry.path)) continue;
      if (entry.linkTo === '')
        options.onNote(`${shownName(entry.path)} is a link to outside of ${source.name}, and is left out.`);
      else yield entry;
    }
  }
  return imageRecords(images(), source, options, context);
}

async function* imageRecords(
  images: AsyncIterable<ArchivedFile> | Iterable<ArchivedFile>,
  source: ImageSource,
  { schema, shape, columns }: UnlabelledOptions,
  context: ReadContext,
): Records {
  const size = schema?.image ?? shape ?? [];
  const [height = 0, width = 0, channels = 1] = size;
  if (!isImageShape(size) || height * width * channels !== columns) {
    throw new DataError(
      'DataShapeMismatch',
      `The model does not take images: its records are ${columns} numbers. Use a table or an array instead of ${source.name}.`,
    );
  }
  const decoder = new ImageDecoder(source, context);
  const pixels = new Float32Array(columns);
  let row = 0;
  for await (const entry of images) {
    const image = await decoder.decode(entry);
    copyPixels(resized(image, height, width), channels, image.isGrey, pixels);
    yield { row: ++row, file: entry.path, instance: Array.from(pixels) };
  }
}
