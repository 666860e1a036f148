/** Finds out where the labels of images are: in the names of their folders, or in a table. */

import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { mayBeTable } from '../files/archived-table.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { tableFormatOf } from '../files/file-format.ts';
import { shownPath } from '../files/shown-path.ts';
import { unpackedFile } from '../files/unpacked-file.ts';
import { indexOfName } from '../names.ts';
import { concat, notData, safe } from '../safe-text.ts';
import type { CsvOptions } from '../text/csv.ts';
import { openTable } from '../typed/open-table.ts';
import { ignoring } from '../typed/typed-table.ts';
import type { Folder } from './class-folders.ts';
import { type GivenFolders, givenFoldersIn } from './given-folders.ts';
import { filesIn, type ImageSource } from './image-files.ts';
import { ImageIndex, isImage, isLinkedImage, isOtherImage } from './image-index.ts';
import { type ImageLabels, readLabelTable } from './label-table.ts';

/** Folders of a dataset that is already split. */
export const SPLITS = /^(train(ing)?|test(ing)?|val(id(ation)?)?|dev)$/i;
export const TABLE_ADVICE = 'add a table with the file name and the label of each image';
/** The paths of all images are in memory while a table of labels is read. */
const MAX_LISTED = { images: 250_000, characters: 16 * 1024 * 1024, tables: 1000 } as const;
const MAX_TRIED_TABLES = 8;

export interface ImageLayout {
  /** The labels, if they are in a table. */
  readonly table?: ImageLabels;
  /** Whether some class folders are inside of folders such as train. */
  readonly hasSplits: boolean;
  /** Present with `data.split.given`. */
  readonly given?: GivenFolders;
}

interface Listing {
  /** Absent if there are too many. */
  images: string[] | undefined;
  readonly tables: string[];
  /** The first few names of folders that hold images and are not splits. */
  readonly classes: Set<string>;
  readonly splits: Set<string>;
  hasSplits: boolean;
  hasLooseImages: boolean;
}

/** The folder of a file; undefined at the top. */
export function folderOf(file: string): Folder | undefined {
  const steps = file.split('/').filter((step) => step !== '' && step !== '.');
  const name = steps.at(-2);
  return name === undefined ? undefined : { name, parent: steps.at(-3) };
}

/**
 * A table among the images is used only if their folders are not classes, or if the spec asks for a column or for quantities.
 * @param labels the table that `data.labels` names
 * @throws DataError if the images have no labels
 */
export async function imageLayout(
  source: ImageSource,
  labels: ByteSource | undefined,
  wanted: CsvOptions,
  context: ReadContext,
): Promise<ImageLayout> {
  const listing = await listingOf(source, context);
  const layout = await layoutOfLabels(source, labels, listing, wanted, context);
  if (wanted.splitWay?.kind !== 'given') return layout;
  return { ...layout, given: await givenFoldersIn(source, layout.table, listing.images, context) };
}

async function layoutOfLabels(
  source: ImageSource,
  labels: ByteSource | undefined,
  listing: Listing,
  wanted: CsvOptions,
  context: ReadContext,
): Promise<ImageLayout> {
  const { name } = source;
  const { classes, splits, hasSplits, hasLooseImages } = listing;
  const [only = ''] = classes;
  const isKnownClass = /^\d+$/.test(only) || indexOfName(wanted.schema?.classes ?? [], only) >= 0;
  const hasClasses = !hasLooseImages && (classes.size > 1 || isKnownClass);
  const isRegression = wanted.task === 'regression';
  const isAsked = labels !== undefined || isRegression || (wanted.label ?? 'last') !== 'last';
  if ((isAsked || !hasClasses) && ((labels ?? source.embedded) !== undefined || listing.tables.length > 0)) {
    const table = await labelsIn(source, labels, listing, wanted, context);
    if (table !== undefined) return { table, hasSplits };
  }
  if (labels === undefined && source.embedded !== undefined)
    throw new DataError('DataMalformed', safe`${name} has images, but no labels. Add a column with them.`);
  if (labels !== undefined) {
    throw new DataError(
      'DataMalformed',
      safe`${labels.name} does not name the images of ${name}. It needs a column with their file names, and one with their labels.`,
    );
  }
  if (isRegression) {
    throw new DataError(
      'DataMalformed',
      safe`${name} has no table of labels, which task regression needs. To fix it, ${TABLE_ADVICE}.`,
    );
  }
  const areClasses = [...splits].every((split) => wanted.schema?.classes?.includes(split));
  if (classes.size === 0 && !hasSplits && !areClasses) {
    throw new DataError(
      'DataMalformed',
      concat(
        safe`The images of ${name} are directly in ${notData([...splits].sort().join(' and '))}, which are splits and not classes. `,
        safe`Put them into a folder for each class, such as train/cat, or ${TABLE_ADVICE}.`,
      ),
    );
  }
  return { hasSplits };
}

async function listingOf(source: ImageSource, context: ReadContext): Promise<Listing> {
  const listing: Listing = {
    images: [],
    tables: [],
    classes: new Set(),
    splits: new Set(),
    hasSplits: false,
    hasLooseImages: false,
  };
  let characters = 0;
  for await (const entry of filesIn(source, isLinkedImage, context)) {
    if (mayBeTable(entry) && listing.tables.length < MAX_LISTED.tables) listing.tables.push(entry.path);
    if (entry.linkTo === '' || !(isImage(entry.path) || isOtherImage(entry.path))) continue;
    characters += entry.path.length;
    if ((listing.images?.push(entry.path) ?? 0) > MAX_LISTED.images || characters > MAX_LISTED.characters) {
      listing.images = undefined;
    }
    // A table may name it, but it says nothing about the classes.
    if (isOtherImage(entry.path)) continue;
    const folder = folderOf(entry.path);
    if (folder === undefined) listing.hasLooseImages = true;
    else if (SPLITS.test(folder.name)) listing.splits.add(folder.name.toLowerCase());
    else {
      if (listing.classes.size < 2) listing.classes.add(folder.name);
      listing.hasSplits ||= SPLITS.test(folder.parent ?? '');
    }
  }
  return listing;
}

/** Tables for training come first, and examples of submissions last. */
const rankOf = (path: string): number =>
  [/(^|[^a-z])train/i, /label/i, /^(?!.*(test|submission))/is, /^/].findIndex((mark) => mark.test(path));

async function labelsIn(
  source: ImageSource,
  labels: ByteSource | undefined,
  { images, tables }: Listing,
  wanted: CsvOptions,
  context: ReadContext,
): Promise<ImageLabels | undefined> {
  if (images === undefined) {
    throw new DataError(
      'DataTooLarge',
      safe`${source.name} has too many images for a table of labels: the limit is ${MAX_LISTED.images}. Use a folder for each class.`,
    );
  }
  const index = new ImageIndex(images);
  const read = async (file: ByteSource, location: string): Promise<ImageLabels | undefined> => {
    const options = { dialect: wanted.dialect, isIgnored: ignoring(wanted.ignore) };
    const table = await openTable(file, await tableFormatOf(file, context), options, context);
    return readLabelTable(table, location, index, wanted);
  };
  if (labels !== undefined) return read(labels, '');
  if (source.embedded !== undefined) return readLabelTable(source.embedded.labels, '', index, wanted);
  const ranked = tables.toSorted().toSorted((a, b) => rankOf(a) - rankOf(b));
  for (const location of ranked.slice(0, MAX_TRIED_TABLES)) {
    for await (const entry of filesIn(source, () => false, context)) {
      if (entry.path !== location || entry.size === 0) continue;
      const file = await unpackedFile(safe`${shownPath(location)} in ${source.name}`, entry.bytes(), context);
      try {
        const found = await read(
          { ...file.source, ...('size' in source ? { archiveSize: source.size } : {}) },
          location,
        );
        if (found !== undefined) return found;
      } finally {
        file.close();
      }
      break;
    }
  }
  return undefined;
}
