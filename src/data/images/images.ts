import type { ArrayOptions } from '../arrays/read-records.ts';
import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { readAll } from '../files/byte-source.ts';
import { sizeText } from '../files/limits.ts';
import { type ArchivedFile, isContent } from '../files/zip.ts';
import type { Folder } from './class-folders.ts';
import { filesIn, type ImageSource } from './image-files.ts';
import { ImageTable, type PixelFormat } from './image-table.ts';

const MAX_IMAGE_BYTES = 16 * 1024 * 1024;
const IMAGES = /\.(png|jpe?g|jfif)$/i;
const OTHER_IMAGES = /\.(gif|webp|bmp|tiff?|avif|heic)$/i;

/** Folders of a dataset that is already split. */
const SPLITS = /^(train(ing)?|test(ing)?|val(id(ation)?)?|dev)$/i;

/** Whether a path is that of a PNG or JPEG image. */
export const isImage = (path: string): boolean => IMAGES.test(path) && isContent(path);

/**
 * Reads PNG and JPEG images from a zip, a tar (also gzipped) or a folder on disk. The folder of an image is its class.
 * @throws DataError
 */
export async function readImages(source: ImageSource, wanted: ArrayOptions, context: ReadContext): Promise<Dataset> {
  // Starts with bytes, and starts again if an image needs a wider pixel format.
  let form: PixelFormat = { hasFractions: false };
  for (;;) {
    const table = new ImageTable(source.name, wanted, form, context);
    try {
      const read = await fill(table, source, context);
      if (read.wider === undefined) return table.finish(read.left);
      form = read.wider;
      table.discard();
    } catch (error) {
      table.discard();
      throw error;
    }
  }
}

/** The result of an attempt to read all images. */
interface Reading {
  /** The pixel format that the table needs, if an image did not fit. */
  readonly wider?: PixelFormat;
  /** Notes on files that were skipped, and on splits that were merged. */
  readonly left: readonly string[];
}

async function fill(table: ImageTable, source: ImageSource, context: ReadContext): Promise<Reading> {
  const left: string[] = [];
  const splits = new Set<string>();
  let count = 0;
  for await (const entry of filesIn(source, (path) => IMAGES.test(path), context)) {
    if (!isContent(entry.path)) continue;
    if (entry.linkTo === '') {
      if (isImage(entry.path) && count++ === 0) left.push(entry.path.slice(0, 200));
      continue;
    }
    const folder = folderOf(entry.path, source.name);
    if (folder === undefined) continue;
    table.folders.add(folder);
    if (entry.isFolder) continue;
    if (SPLITS.test(folder.parent ?? '')) splits.add(folder.parent ?? '');
    const wider = await table.add(folder, entry.path, await wholeOf(entry, source.name));
    if (wider !== undefined) return { wider, left: [] };
  }
  const more = count > 1 ? ` and ${count - 1} more` : '';
  return {
    left: [
      ...(count === 0
        ? []
        : [`Links to files that are missing or outside of ${source.name} are left out: ${left[0]}${more}.`]),
      ...(splits.size < 2
        ? []
        : [
            `The folders ${[...splits].sort().join(', ')} are read as one set, from which data.split holds out images for testing. ` +
              'To learn from one of them only, use a path or an archive with only that folder.',
          ]),
    ],
  };
}

/** The folder of an image, which is its class; undefined for other files. */
function folderOf(file: string, archive: string): Folder | undefined {
  const steps = file.split('/').filter((step) => step !== '' && step !== '.');
  if (file.endsWith('/')) return { name: steps.at(-1) ?? '', parent: steps.at(-2) };
  const shown = file.slice(0, 200);
  if (OTHER_IMAGES.test(file)) {
    throw new DataError(
      'DataFormatUnknown',
      `${shown} in ${archive} is neither PNG nor JPEG. Other formats cannot be read. Convert the images to PNG.`,
    );
  }
  if (!IMAGES.test(file)) return undefined;
  const name = steps.at(-2);
  if (name !== undefined) return { name, parent: steps.at(-3) };
  throw new DataError(
    'DataMalformed',
    `${shown} in ${archive} is not in a folder. Put each image into the folder of its class.`,
  );
}

async function wholeOf(entry: ArchivedFile, archive: string): Promise<Buffer> {
  if (entry.size > MAX_IMAGE_BYTES) {
    throw new DataError(
      'DataTooLarge',
      `${entry.path.slice(0, 200)} in ${archive} is larger than ${sizeText(MAX_IMAGE_BYTES)}. Use smaller images.`,
    );
  }
  return readAll(entry.bytes());
}
