/** Finds the folders for training, validation and testing that a set of images comes with. */

import type { ReadContext, SplitBy } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { mayBeTable } from '../files/archived-table.ts';
import { isArchive } from '../files/file-format.ts';
import { shownPath } from '../files/shown-path.ts';
import { GIVEN_SETS, type GivenSet } from '../given-split.ts';
import { listed } from '../names.ts';
import { givenSetOf } from '../parts/given-parts.ts';
import { concat, fromData, joined, notData, type SafeText, safe } from '../safe-text.ts';
import { MAX_CLASSES } from '../schema-shape.ts';
import { shownName } from '../typed/typed-table.ts';
import { filesIn, type ImageSource } from './image-files.ts';
import { isImage, isLinkedImage } from './image-index.ts';
import type { ImageLabels } from './label-table.ts';

export interface GivenFolders {
  /** Undefined for an image that is in none of the sets. */
  setOf(path: string): GivenSet | undefined;
  readonly notes: readonly SafeText[];
}

/** What the folders of one set hold. */
interface Content {
  /** The path of its first image. */
  readonly example: string;
  /** The names of its class folders. Empty if a table has the labels. */
  readonly classes: Set<string>;
}

const foldersOf = (path: string): string[] =>
  path
    .split('/')
    .slice(0, -1)
    .filter((step) => step !== '' && step !== '.');

/** The set that any folder of an image names. */
const setAround = (path: string): GivenSet | undefined => givenSetOf(foldersOf(path).join('/'));
/** The folder of the class does not count: `test/train/1.png` is a test image that shows a train. */
const setAboveClass = (path: string): GivenSet | undefined => givenSetOf(foldersOf(path).slice(0, -1).join('/'));

/**
 * Whether a folder or an archive has images for training, and others for validation or testing. These may lack labels.
 * @param hasLabelFile whether `data.labels` names a table
 * @throws DataError
 */
export async function hasGivenFolders(
  source: ImageSource,
  hasLabelFile: boolean,
  context: ReadContext,
): Promise<boolean> {
  if (!('folder' in source) && !(await isArchive(source, context))) return false;
  const sets = new Set<GivenSet | undefined>();
  // Otherwise a folder named train is a class.
  let hasLabels = hasLabelFile;
  const isComplete = (): boolean => hasLabels && sets.has('train') && (sets.has('test') || sets.has('validation'));
  for await (const entry of filesIn(source, isLinkedImage, context)) {
    hasLabels ||= mayBeTable(entry);
    if (!isImage(entry.path)) continue;
    const above = setAboveClass(entry.path);
    hasLabels ||= above === 'train';
    sets.add(above ?? setAround(entry.path));
    if (isComplete()) break;
  }
  return isComplete();
}

async function* imagePathsIn(source: ImageSource, context: ReadContext): AsyncGenerator<string> {
  for await (const { path, linkTo } of filesIn(source, isLinkedImage, context)) if (linkTo !== '') yield path;
}

/**
 * Competitions keep the labels of their test images secret, and many data sets have none. The validation images then take their place.
 * @param table the labels, unless the folders are the classes
 * @param paths those of the images, if they were listed already
 * @throws DataError unless there are labelled images to train on and to hold out
 */
export async function givenFoldersIn(
  source: ImageSource,
  table: ImageLabels | undefined,
  paths: readonly string[] | undefined,
  context: ReadContext,
): Promise<GivenFolders> {
  const namedSetOf = (path: string): GivenSet | undefined => {
    if (table === undefined) return setAboveClass(path);
    return table.byPath.has(path) ? setAround(path) : undefined;
  };
  const contents = new Map<GivenSet, Content>();
  for await (const path of paths ?? imagePathsIn(source, context)) {
    const set = isImage(path) ? namedSetOf(path) : undefined;
    if (set === undefined) continue;
    const content = contents.get(set) ?? { example: path, classes: new Set() };
    contents.set(set, content);
    if (table === undefined && content.classes.size <= MAX_CLASSES) content.classes.add(foldersOf(path).at(-1) ?? '');
  }
  const trained = contents.get('train')?.classes;
  if (trained === undefined) throw noLabelledImages(source.name, 'train');
  const classesIn = (set: GivenSet): readonly string[] => [...(contents.get(set)?.classes ?? [])];
  // A folder such as test/unknown is no class.
  const isLabelled = (set: GivenSet): boolean =>
    contents.has(set) && (table !== undefined || classesIn(set).some((name) => trained.has(name)));
  const heldOut = (['validation', 'test'] as const).filter(isLabelled);
  if (heldOut.length === 0) throw nothingToHoldOut(source.name, [...classesIn('validation'), ...classesIn('test')]);

  const roles = new Map<GivenSet | undefined, GivenSet>([['train', 'train']]);
  for (const set of heldOut) roles.set(set, heldOut.length === 1 ? 'test' : set);
  const origins = [...contents]
    .filter(([set]) => roles.has(set))
    .sort(([a], [b]) => GIVEN_SETS[a] - GIVEN_SETS[b])
    .map(([set, { example }]) => safe`${roles.get(set)} images such as ${shownPath(example)}`);
  const untrained = [...new Set(heldOut.flatMap(classesIn))].filter((name) => !trained.has(name)).map(shownName);
  return {
    setOf: (path) => roles.get(namedSetOf(path)),
    notes: [
      safe`The sets are as given: ${joined(origins, '; ')}.`,
      ...(untrained.length === 0
        ? []
        : [safe`These classes have no training images, so they cannot be learned: ${fromData(listed(untrained))}.`]),
    ],
  };
}

/** Without given sets, each folder of images is a class. This finds those that are probably none, such as test/unknown. */
export class UntrainedFolders {
  readonly #trained = new Set<string>();
  /** The path of the first folder with each name. */
  readonly #paths = new Map<string, string>();

  /** @param path that of an image whose folder is its class */
  add(path: string): void {
    const folders = foldersOf(path);
    const name = folders.at(-1) ?? '';
    if (!this.#paths.has(name)) this.#paths.set(name, folders.join('/'));
    if (!this.#trained.has(name) && setAboveClass(path) === 'train') this.#trained.add(name);
  }

  notes(): readonly SafeText[] {
    const untrained = [...this.#paths].filter(([name]) => !this.#trained.has(name)).map(([, path]) => shownName(path));
    if (this.#trained.size === 0 || untrained.length === 0) return [];
    return [
      concat(
        safe`These folders are read as classes, although the training images have no such class: ${fromData(listed(untrained))}. `,
        'If their images have no labels, give only the folder of the training images.',
      ),
    ];
  }
}

/** @param sets the set of each image that was read @throws DataError if none is left for training or for testing */
export function splitByOf(sets: readonly GivenSet[], source: SafeText): SplitBy {
  for (const needed of ['train', 'test'] as const) if (!sets.includes(needed)) throw noLabelledImages(source, needed);
  return { kind: 'given', values: Float64Array.from(sets, (set) => GIVEN_SETS[set]) };
}

const noLabelledImages = (source: SafeText, folder: string): DataError =>
  new DataError(
    'DataMalformed',
    safe`${source} has no readable images with labels in a folder named ${notData(folder)}. Give it a folder for each class, such as ${notData(folder)}/cat.`,
  );

/** @param folders those of the validation and test images */
function nothingToHoldOut(source: SafeText, folders: readonly string[]): DataError {
  if (folders.length === 0)
    return new DataError('DataMalformed', safe`The validation and test images of ${source} have no labels.`);
  return new DataError(
    'DataMalformed',
    concat(
      safe`The validation and test images of ${source} are in folders that are no classes of the training images: `,
      safe`${fromData(listed(folders.map(shownName)))}. Rename these folders. If the images have no labels, give only the folder of the training images.`,
    ),
  );
}
