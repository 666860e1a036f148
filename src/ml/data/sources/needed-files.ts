import { DataError } from '../errors.ts';
import {
  BOOKKEEPING,
  forTraining,
  isDoubtfulTable,
  isWorthNaming,
  MAX_TABLES,
  mayBeData,
  mayBeTable,
} from '../files/archived-table.ts';
import { shownPath } from '../files/shown-path.ts';
import { isContent } from '../files/zip.ts';
import { isImage, isPngOrJpeg } from '../images/image-index.ts';
import { HAS_TRANSACTION_LOG, TRANSACTION_LOG } from '../parts/table-parts.ts';
import { type SafeText, safe } from '../safe-text.ts';
import type { RemoteFile } from './source.ts';

/** Up to this many images beside tables illustrate a README. */
const MAX_ILLUSTRATIONS = 16;

/** A key can be any text, but becomes a path here. `isContent` excludes `..`. */
const isPlainPath = (path: string): boolean => isContent(path) && !/(^|\/)\.?(\/|$)|\0/.test(path);

function mayHaveRows({ path }: RemoteFile): boolean {
  const file = { path, isFolder: false };
  return !BOOKKEEPING.test(path) && (mayBeTable(file) || (mayBeData(file) && /\.json(\.gz)?$/i.test(path)));
}

export interface ChosenFiles {
  readonly files: readonly RemoteFile[];
  /** The paths of the other files that may have rows, for the note on what is not used. */
  readonly skipped: readonly string[];
}

/**
 * Those files of a remote folder that may be learned from, sorted by path. Other splits and the leftovers of Spark are not among them.
 * @param name of the folder, for messages
 * @throws DataError
 */
export function neededFiles(
  all: readonly RemoteFile[],
  name: SafeText,
  matches: (file: RemoteFile) => boolean = () => true,
): ChosenFiles {
  if (all.some(({ path }) => TRANSACTION_LOG.test(path)))
    throw new DataError('DataMalformed', safe`${name} ${HAS_TRANSACTION_LOG}`);
  const has = (name: string): boolean => all.some(({ path }) => path.split('/').includes(name));
  if (has('_temporary') && !has('_SUCCESS'))
    throw new DataError(
      'DataUnreachable',
      safe`${name} is still being written. Wait for the export, or delete its folder _temporary.`,
    );
  const files = all.filter((file) => isPlainPath(file.path) && matches(file));
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  const named = files.filter(mayHaveRows);
  const tables = named.length > 0 ? named : files.filter(({ path }) => isDoubtfulTable({ path, isFolder: false }));
  if (named.length === 0 && files.some(({ path }) => isImage(path))) return { files, skipped: [] };
  if (files.filter(({ path }) => isPngOrJpeg(path)).length > MAX_ILLUSTRATIONS) return { files, skipped: [] };
  const [other] = tables.length === 0 ? files.filter(({ path }) => mayBeData({ path, isFolder: false })) : [];
  if (other !== undefined && !BOOKKEEPING.test(other.path)) {
    throw new DataError(
      'DataFormatUnknown',
      safe`${name} has neither tables nor images. Add the name of one file to the URL, such as ${shownPath(other.path)}.`,
    );
  }
  const training = new Set(forTraining(tables.map(({ path }) => path)));
  const skipped = files
    .map(({ path }) => path)
    .filter((path) => !training.has(path) && isWorthNaming({ path, isFolder: false }));
  return { files: tables.filter(({ path }) => training.has(path)), skipped: skipped.slice(0, MAX_TABLES) };
}
