/** The parts of a table in a folder or an archive. */

import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { archiveEntries } from '../files/archive.ts';
import {
  BOOKKEEPING,
  isDoubtfulTable,
  isWorthNaming,
  MAX_TABLES,
  mayBeTable,
  trainingTables,
} from '../files/archived-table.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { unpackedLimit } from '../files/limits.ts';
import { shownPath } from '../files/shown-path.ts';
import { tooLarge } from '../files/store-bytes.ts';
import { splitTableIn } from '../files/table-companions.ts';
import { unpackedFile } from '../files/unpacked-file.ts';
import { type ArchivedFile, isContent } from '../files/zip.ts';
import type { GivenSet } from '../given-split.ts';
import { filesIn, type ImageSource } from '../images/image-files.ts';
import { isImage, isPngOrJpeg } from '../images/image-index.ts';
import { listed, listedInFull } from '../names.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';
import { partsAmong } from './find-parts.ts';

/** Delta Lake, Hudi and Iceberg keep the files of deleted and changed rows. Only their logs say which files count. */
export const TRANSACTION_LOG = /(^|\/)(_delta_log|\.hoodie)\/|\.metadata\.json$/;
export const HAS_TRANSACTION_LOG =
  'has a transaction log, so its files can have deleted rows. Export the table as plain Parquet.';

export interface Part {
  readonly path: string;
  readonly source: ByteSource;
  /** Present with `data.split.given`. */
  readonly set?: GivenSet;
  /** With this part's share of the limits. */
  readonly context: ReadContext;
}

export interface TableParts {
  readonly name: SafeText;
  readonly notes: readonly SafeText[];
  /** The paths of the other files that may have rows. */
  readonly unused: readonly string[];
  /** Each part can be read until the next one is requested. @throws DataError */
  each(): AsyncGenerator<Part>;
}

export interface PartsOptions {
  /** Whether a folder with an image is one of images, whose tables have labels. */
  readonly mayBeImages?: boolean;
  /** Which of the tables are wanted. Default: those to learn from. */
  readonly choose?: (tables: readonly string[]) => readonly string[];
  /** For rows that need not have the same columns: which files can be parts, however many there are and whatever their names. */
  readonly collect?: (file: ArchivedFile) => boolean;
}

const entriesOf = (source: ImageSource, context: ReadContext): AsyncGenerator<ArchivedFile> =>
  'folder' in source ? filesIn(source, () => true, context) : archiveEntries(source, context);

/**
 * The parts of the table in a folder or an archive. Undefined if it has no table, or for an archive, no table of several parts.
 * @throws DataError
 */
export async function tablePartsIn(
  source: ImageSource,
  options: PartsOptions,
  context: ReadContext,
): Promise<TableParts | undefined> {
  const { name } = source;
  const { choose = trainingTables, collect } = options;
  const found = await tablesIn(source, options, context);
  if (found === undefined || found.sizes.size === 0) return undefined;
  const tables = [...found.sizes.keys()];
  const alike = splitTableIn(tables) === undefined ? partsAmong(choose(tables), name) : [];
  const paths = new Set(collect === undefined ? alike : choose(tables));
  if (collect === undefined && !('folder' in source) && paths.size < 2) return undefined;
  if (found.refusal !== undefined) throw new DataError('DataMalformed', safe`${name} ${found.refusal}`);
  if (paths.size === 0) {
    throw new DataError(
      'DataMalformed',
      safe`${name} has ${tables.length} tables: ${fromData(listed(tables.map(shownName)))}. Give the path of one, or name its parts like part-0.csv and part-1.csv.`,
    );
  }
  const total = [...paths].reduce((sum, path) => sum + (found.sizes.get(path) ?? 0), 0);
  if ('folder' in source && total > context.limits.fileBytes) throw tooLarge(name, context.limits.fileBytes);
  const limit = unpackedLimit('folder' in source ? total : source.size, context.limits);
  const [first = ''] = paths;
  const unused = [...tables.filter((path) => !paths.has(path)), ...found.skipped];
  const used =
    paths.size === 1
      ? safe`The table is ${shownPath(first)}.`
      : safe`${paths.size} files such as ${shownPath(first)} are read as one table.`;
  return {
    name,
    notes: [unused.length === 0 ? used : safe`${used} Not used: ${fromData(listedInFull(unused))}.`],
    unused,
    async *each() {
      const left = new Set(paths);
      for await (const { path, size, bytes } of entriesOf(source, context)) {
        if (!left.delete(path) || size === 0) continue;
        const share = Math.ceil((limit * size) / total);
        const limits = { ...context.limits, unpackedBytes: share, freelyUnpackedBytes: share };
        const file = await unpackedFile(safe`${shownPath(path)} in ${name}`, bytes(), context);
        try {
          yield { path, source: file.source, context: { ...context, limits } };
        } finally {
          file.close();
        }
      }
      if (left.size > 0)
        throw new DataError('DataUnreachable', safe`${name} lost files while it was read. Wait until it is complete.`);
    },
  };
}

/** The sizes of the tables by their paths, the other files that may have rows, and why the tables must not be joined. Undefined for images. */
async function tablesIn(
  source: ImageSource,
  { mayBeImages, collect = mayBeTable }: PartsOptions,
  context: ReadContext,
): Promise<{ sizes: Map<string, number>; skipped: string[]; refusal: SafeText | undefined } | undefined> {
  let [hasImages, hasDoubtful] = [false, false];
  const sizes = new Map<string, number>();
  const skipped = 'folder' in source ? [...(source.skipped ?? [])] : [];
  let refusal: SafeText | undefined;
  for await (const entry of entriesOf(source, context)) {
    const { linkTo, ...file } = entry;
    const { path } = file;
    if (mayBeImages && isContent(path) && isPngOrJpeg(path)) return undefined;
    hasImages ||= isImage(path);
    hasDoubtful ||= isDoubtfulTable(file);
    if (TRANSACTION_LOG.test(path)) refusal = safe`${HAS_TRANSACTION_LOG}`;
    if (!collect(file) || BOOKKEEPING.test(path)) {
      if (isWorthNaming(file) && skipped.length < MAX_TABLES) skipped.push(path);
      continue;
    }
    if (linkTo !== undefined)
      refusal = safe`has the link ${shownPath(path)}, which is not followed. Replace it with the file.`;
    if (sizes.size < MAX_TABLES) sizes.set(path, file.size);
    else refusal = safe`has more than ${MAX_TABLES} tables. Write fewer parts.`;
  }
  if (sizes.size === 0 && hasDoubtful && !hasImages) return tablesIn(source, { collect: isDoubtfulTable }, context);
  return { sizes, skipped, refusal };
}
