import type { ArrayShape } from '../arrays/read-records.ts';
import type { Dataset, TableRoom } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { gathered } from '../files/byte-source.ts';
import { sizeOf } from '../files/limits.ts';
import { type ArchivedFile, isMeant } from '../files/zip.ts';
import type { Folder } from './class-folders.ts';
import { filesIn, type ImageSource } from './image-files.ts';
import { ImageTable, type PixelForm } from './image-table.ts';

const MAX_IMAGE_BYTES = 16 * 1024 * 1024;
const IMAGES = /\.(png|jpe?g|jfif)$/i;
const OTHER_IMAGES = /\.(gif|webp|bmp|tiff?|avif|heic)$/i;

/** Folders of a data set that was split already. */
const PARTS = /^(train(ing)?|test(ing)?|val(id(ation)?)?|dev)$/i;

/** Whether a path is that of a PNG or JPEG image. */
export const isImage = (path: string): boolean => IMAGES.test(path) && isMeant(path);

/**
 * Reads PNG and JPEG images from a zip, a tar (also gzipped) or a folder on disk. The folder of an image is its class.
 * @throws DataError
 */
export async function readImages(source: ImageSource, wanted: ArrayShape, room: TableRoom): Promise<Dataset> {
  // Starts with bytes, and starts again if an image needs another form.
  let form: PixelForm = { hasFractions: false };
  for (;;) {
    const table = new ImageTable(source.name, wanted, form, room);
    try {
      const read = await fill(table, source, room);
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
  /** The form that the table needs, if an image did not fit. */
  readonly wider?: PixelForm;
  /** Sentences about files that were left out, or could have been. */
  readonly left: readonly string[];
}

async function fill(table: ImageTable, source: ImageSource, room: TableRoom): Promise<Reading> {
  const left: string[] = [];
  const parts = new Set<string>();
  let count = 0;
  for await (const entry of filesIn(source, (path) => IMAGES.test(path), room)) {
    if (!isMeant(entry.path)) continue;
    if (entry.linkTo === '') {
      if (isImage(entry.path) && count++ === 0) left.push(entry.path.slice(0, 200));
      continue;
    }
    const folder = folderOf(entry.path, source.name);
    if (folder === undefined) continue;
    table.folders.meet(folder);
    if (entry.isFolder) continue;
    if (PARTS.test(folder.around ?? '')) parts.add(folder.around ?? '');
    const wider = await table.add(folder, entry.path, await wholeOf(entry, source.name));
    if (wider !== undefined) return { wider, left: [] };
  }
  const more = count > 1 ? ` and ${count - 1} more` : '';
  return {
    left: [
      ...(count === 0
        ? []
        : [`Links to files that are missing or outside of ${source.name} are left out: ${left[0]}${more}.`]),
      ...(parts.size < 2
        ? []
        : [
            `The folders ${[...parts].sort().join(', ')} are read as one set, from which data.split holds out images for testing. ` +
              'To learn from one of them only, use a path or an archive with only that folder.',
          ]),
    ],
  };
}

/** The folder of an image, which is its class; undefined for other files. */
function folderOf(file: string, archive: string): Folder | undefined {
  const steps = file.split('/').filter((step) => step !== '' && step !== '.');
  if (file.endsWith('/')) return { name: steps.at(-1) ?? '', around: steps.at(-2) };
  const shown = file.slice(0, 200);
  if (OTHER_IMAGES.test(file)) {
    throw new DataError(
      'DataFormatUnknown',
      `${shown} in ${archive} is neither PNG nor JPEG. Other formats cannot be read. Convert the images to PNG.`,
    );
  }
  if (!IMAGES.test(file)) return undefined;
  const name = steps.at(-2);
  if (name !== undefined) return { name, around: steps.at(-3) };
  throw new DataError(
    'DataMalformed',
    `${shown} in ${archive} is not in a folder. Put each image into the folder of its class.`,
  );
}

async function wholeOf(entry: ArchivedFile, archive: string): Promise<Buffer> {
  if (entry.size > MAX_IMAGE_BYTES) {
    throw new DataError(
      'DataTooLarge',
      `${entry.path.slice(0, 200)} in ${archive} is larger than ${sizeOf(MAX_IMAGE_BYTES)}. Use smaller images.`,
    );
  }
  return gathered(entry.bytes());
}
