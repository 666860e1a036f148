import type { Dataset, ReadContext, SplitBy } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { shownPath } from '../files/shown-path.ts';
import { type ArchivedFile, isContent } from '../files/zip.ts';
import type { GivenSet } from '../given-split.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import type { CsvOptions } from '../text/csv.ts';
import { ClassFolders } from './class-folders.ts';
import { splitByOf, UntrainedFolders } from './given-folders.ts';
import { ImageDecoder } from './image-decoder.ts';
import { filesIn, type ImageSource } from './image-files.ts';
import { isImage, isLinkedImage, isOtherImage, otherFormatError } from './image-index.ts';
import { folderOf, type ImageLayout, imageLayout, SPLITS, TABLE_ADVICE } from './image-layout.ts';
import { ImageTable, type PixelFormat } from './image-table.ts';
import { releaseJpegDecoder } from './jpeg.ts';
import { UnreadableImages } from './unreadable.ts';

/**
 * Reads PNG, JPEG and WebP images from a zip, a tar (also gzipped) or a folder on disk. The folder of an image is its class, unless a table has
 * the labels.
 * @param labels the table that `data.labels` names
 * @throws DataError
 */
export async function readImages(
  source: ImageSource,
  labels: ByteSource | undefined,
  wanted: CsvOptions,
  context: ReadContext,
): Promise<Dataset> {
  const layout = await imageLayout(source, labels, wanted, context);
  // Starts with bytes and the size of the first image, and starts again if an image does not fit.
  let form: PixelFormat = { hasFractions: false };
  for (;;) {
    const table = new ImageTable(source.name, wanted, form, context);
    const folders = new ClassFolders(source.name, wanted);
    const decoder = new ImageDecoder(source, context);
    try {
      const { wider, left, splitBy } = await visitImages(folders, layout, source, context, async (entry, label) =>
        table.add(await decoder.decode(entry), label),
      );
      if (wider === undefined) {
        const read = table.finish(() => layout.table?.labels ?? { ...folders.finish(), notes: [] }, left);
        return { ...read, ...(splitBy && { splitBy }) };
      }
      form = wider;
      table.discard();
    } catch (error) {
      table.discard();
      throw error;
    } finally {
      releaseJpegDecoder();
    }
  }
}

/** The result of an attempt to read all images. */
interface Reading {
  /** The pixel format that the table needs, if an image did not fit. */
  readonly wider?: PixelFormat;
  /** Notes on files that were skipped, and on splits that were merged. */
  readonly left: readonly SafeText[];
  /** Present with `data.split.given`. */
  readonly splitBy?: SplitBy;
}

/** Files that are left out for one reason. */
class LeftOut {
  #first = '';
  #count = 0;

  add(path: string): void {
    if (this.#count++ === 0) this.#first = path.slice(0, 200);
  }

  notes(what: SafeText): readonly SafeText[] {
    const more = this.#count > 1 ? safe` and ${this.#count - 1} more` : '';
    return this.#count === 0 ? [] : [safe`${what} are left out: ${shownPath(this.#first)}${more}.`];
  }
}

/**
 * Passes each image that has a label to `add`, until that asks for another pixel format. Images for which it throws UnreadableImageError are
 * left out.
 * @throws DataError, also if too many images are unreadable, or all of a class
 */
export async function visitImages(
  folders: ClassFolders,
  layout: ImageLayout,
  source: ImageSource,
  context: ReadContext,
  add: (entry: ArchivedFile, label: number) => Promise<PixelFormat | undefined>,
): Promise<Reading> {
  const { given } = layout;
  const [links, unlabelled] = [new LeftOut(), new LeftOut()];
  const sets: GivenSet[] = [];
  const splits = new Set<string>();
  const untrained = new UntrainedFolders();
  const classOf = (path: string): number | undefined => {
    const folder = folderOf(path);
    // Such as a logo beside the folders.
    if (folder === undefined && isOtherImage(path)) return undefined;
    if (folder === undefined) {
      throw new DataError(
        'DataMalformed',
        safe`${shownPath(path)} in ${source.name} is not in a folder. Put each image into the folder of its class, or ${TABLE_ADVICE}.`,
      );
    }
    const { name, parent = '' } = folder;
    // test/1.png and test/test/1.png have no label, but train/train/1.png can show a train.
    const isSplit = SPLITS.test(name) && (!SPLITS.test(parent) || (name === parent && /^test/i.test(name)));
    if (layout.hasSplits && isSplit) return undefined;
    if (SPLITS.test(parent)) splits.add(parent);
    if (given === undefined) untrained.add(path);
    folders.add(folder);
    return folders.use(name);
  };
  const unreadable = new UnreadableImages();
  /** For each folder of a class, how many of its images were read. */
  const counts = new Map<string, number>();
  let readable = 0;
  const visit = async (entry: ArchivedFile): Promise<PixelFormat | undefined> => {
    const { path } = entry;
    const set = given?.setOf(path);
    if (given !== undefined && set === undefined) return void unlabelled.add(path);
    const label = layout.table === undefined ? classOf(path) : layout.table.byPath.get(path);
    if (label === undefined) return void unlabelled.add(path);
    const folder = layout.table === undefined ? folderOf(path)?.name : undefined;
    const before = readable;
    try {
      if (isOtherImage(path)) throw otherFormatError(path, source.name);
      const wider = await add(entry, label);
      if (wider !== undefined) return wider;
      readable++;
      if (set !== undefined) sets.push(set);
    } catch (error) {
      unreadable.add(path, error);
    }
    if (folder !== undefined) counts.set(folder, (counts.get(folder) ?? 0) + readable - before);
    return undefined;
  };
  for await (const entry of filesIn(source, isLinkedImage, context)) {
    const { path } = entry;
    if (!isContent(path)) continue;
    if (entry.linkTo === '') {
      if (isImage(path)) links.add(path);
    } else if (path.endsWith('/')) {
      folders.add(folderOf(`${path}file`) ?? { name: '', parent: undefined });
    } else if (!entry.isFolder && (isImage(path) || isOtherImage(path))) {
      const wider = await visit(entry);
      if (wider !== undefined) return { wider, left: [] };
    }
  }
  unreadable.checkShare(readable, source.name);
  const [lost] = [...counts].find(([, count]) => count === 0) ?? [];
  if (lost !== undefined)
    unreadable.refuse(safe`No image in the folder ${fromData(lost.slice(0, 100))} of ${source.name} can be read.`);
  return {
    ...(given && { splitBy: splitByOf(sets, source.name) }),
    left: [
      ...(given?.notes ?? []),
      ...unreadable.notes(),
      ...links.notes(safe`Links to files that are missing or outside of ${source.name}`),
      ...unlabelled.notes(given === undefined ? safe`Images without a label` : safe`Images without a label or a set`),
      ...(splits.size < 2 || given !== undefined
        ? []
        : [
            concat(
              safe`The folders ${notData([...splits].sort().join(', '))} are read as one set, from which data.split holds out images for testing. `,
              'To learn from one of them only, use a path or an archive with only that folder.',
            ),
          ]),
      ...untrained.notes(),
    ],
  };
}
