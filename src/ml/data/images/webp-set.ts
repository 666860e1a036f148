import type { ReadContext } from '../dataset.ts';
import { mayBeTable } from '../files/archived-table.ts';
import { isArchive } from '../files/file-format.ts';
import { filesIn, type ImageSource } from './image-files.ts';
import { isImage, isPngOrJpeg } from './image-index.ts';

/**
 * Whether a folder or archive has tables and at least `least` images, all of which are WebP. Unless `data.format` is `images`, validators
 * read the table then, as they did before they knew WebP.
 * @throws DataError
 */
export async function hasWebpBesideTables(source: ImageSource, least: number, context: ReadContext): Promise<boolean> {
  if (!('folder' in source) && !(await isArchive(source, context))) return false;
  let [images, hasTables] = [0, false];
  for await (const entry of filesIn(source, () => false, context)) {
    if (isPngOrJpeg(entry.path)) return false;
    if (isImage(entry.path)) images++;
    hasTables ||= mayBeTable(entry);
  }
  return hasTables && images >= least;
}
