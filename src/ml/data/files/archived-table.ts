import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { listedInFull, preview } from '../names.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import { headOf } from '../text/records.ts';
import { readSeparateLabels, type SeparateLabels, withClassNames } from '../text/separate-labels.ts';
import { archiveEntries } from './archive.ts';
import type { ByteSource } from './byte-source.ts';
import { shownPath } from './shown-path.ts';
import { classNamesIn, columnNamesIn, type SplitTable, splitTableIn } from './table-companions.ts';
import { unpackedFile } from './unpacked-file.ts';
import { type ArchivedFile, isContent } from './zip.ts';

/** File names of tables, the most certain first. */
const TABLES = [
  /\.(csv|tsv|tab|psv)(\.gz)?$/i,
  /\.(data|dat|txt)(\.gz)?$/i,
  /\.(parquet|xlsx|(jsonl|ndjson)(\.gz)?)$/i,
  // Spark writes JSON Lines under such names.
  /(^|\/)part-[^/]*\.json(\.gz)?$/i,
] as const;
/** These are tables only where there are neither others nor images: JSON, and numbered parts without an extension, as Athena writes them. */
const DOUBTFUL_TABLES = [/\.json(\.gz)?$/i, /(^|\/)(?=[^/]*\d{4})[^/.]+(\.gz)?$/] as const;
/** What the library datasets and Kaggle write beside the rows. */
export const METADATA = /(^|\/)(dataset[_-](infos?|dict|metadata)|state)\.json$/;
/** Files that describe a table. */
const TEXTS = /(^|\/)(readme|licen[cs]e|about|notes?|changelog|citation|index)[^/]*$/i;
/** Such a file is named as not used also if its name keeps it from being chosen, as notes.csv or more.json. */
const DATA_FILE = /\.(csv|tsv|parquet|xlsx?|jsonl?)(\.gz)?$/i;
/** Documents, figures, scripts and checksums that come with data. */
const NO_DATA = /\.(md|rst|pdf|html?|docx?|names|info|png|jpe?g|webp|svg|py|r|ipynb|ya?ml|crc|md5|sha256)$/i;
/** What Spark writes beside the parts, such as `_SUCCESS` and `_temporary`. */
export const BOOKKEEPING = /(^|\/)_[^/=]*(\/|$)/;
const TRAINING = /(^|[^a-z])train(ing)?([^a-z]|$)/i;
export const MAX_TABLES = 10_000;

type Entry = Pick<ArchivedFile, 'path' | 'isFolder' | 'linkTo'>;

/** Whether an entry of an archive is a file, and not one that describes the data. */
export const mayBeData = ({ path, isFolder, linkTo }: Entry): boolean =>
  !isFolder && linkTo === undefined && isContent(path) && !TEXTS.test(path);

/** Whether a file in an archive may be a table, according to its name. */
export const mayBeTable = (file: Entry): boolean => mayBeData(file) && TABLES.some((name) => name.test(file.path));

export const isDoubtfulTable = (file: Entry): boolean =>
  mayBeData(file) &&
  !METADATA.test(file.path) &&
  !BOOKKEEPING.test(file.path) &&
  DOUBTFUL_TABLES.some((name) => name.test(file.path));

/** Whether a note must name a file if it is not read. Also one in an unknown format can have rows, as part-2.csv.bz2 does. */
export const isWorthNaming = ({ path, isFolder }: Entry): boolean =>
  !isFolder &&
  isContent(path) &&
  (DATA_FILE.test(path) || ![TEXTS, NO_DATA, BOOKKEEPING].some((name) => name.test(path)));

/** What other files of the archive say about its table. */
export interface Companions {
  readonly beside?: SeparateLabels;
  /** Names of the columns, for a table without a header. */
  readonly columnNames?: readonly string[];
}

/**
 * Reads the table in an archive. If there are several, the one with `train` in its name is used, with the labels and names in files
 * next to it.
 * @throws DataError if it is not clear which one to use
 */
export async function readArchivedTable<T extends { readonly notes?: readonly string[] | undefined }>(
  source: ByteSource,
  context: ReadContext,
  read: (table: ByteSource, companions: Companions) => Promise<T>,
): Promise<T> {
  const { names, skipped } = await archivedTables(source, context);
  const split = splitTableIn(names);
  const { path, left } =
    split === undefined ? chosen(names, source.name) : { path: split.records, left: othersIn(names, split) };
  const companions = split === undefined ? {} : await companionsOf(split, source, context);
  return inArchive(source, path, context, async (file) => {
    const table = await read(file, companions);
    const unused = [...left, ...skipped];
    if (unused.length === 0) return table;
    const note = safe`The table is ${shownPath(path)} in ${source.name}. Not used: ${fromData(listedInFull(unused))}.`;
    return { ...table, notes: [note, ...(table.notes ?? [])] };
  });
}

async function inArchive<T>(
  source: ByteSource,
  path: string,
  context: ReadContext,
  use: (file: ByteSource) => Promise<T>,
): Promise<T> {
  for await (const entry of archiveEntries(source, context)) {
    if (entry.path !== path) continue;
    const file = await unpackedFile(safe`${shownPath(path)} in ${source.name}`, entry.bytes(), context);
    try {
      return await use({ ...file.source, archiveSize: source.size });
    } finally {
      file.close();
    }
  }
  throw new DataError('DataMalformed', safe`${source.name} has no file ${shownPath(path)}.`);
}

const othersIn = (names: readonly string[], split: SplitTable): readonly string[] => {
  const used = Object.values(split);
  return names.filter((name) => !used.includes(name));
};

async function companionsOf(split: SplitTable, source: ByteSource, context: ReadContext): Promise<Companions> {
  const linesOf = async (path: string | undefined): Promise<readonly string[]> =>
    path === undefined
      ? []
      : inArchive(source, path, context, async (file) => (await headOf(file, context)).lines.map(({ text }) => text));
  const columnNames = columnNamesIn(await linesOf(split.columns));
  const classNames = classNamesIn(await linesOf(split.classes));
  const labels = await inArchive(source, split.labels, context, (file) => readSeparateLabels(file, context));
  return {
    beside: withClassNames(labels, classNames),
    ...(columnNames.length === 0 ? {} : { columnNames }),
  };
}

/** The paths of the tables in an archive, and of the other files that may have rows. @throws DataError */
export async function archivedTables(
  source: ByteSource,
  context: ReadContext,
): Promise<{ names: string[]; skipped: string[] }> {
  const names: string[] = [];
  const skipped: string[] = [];
  for await (const entry of archiveEntries(source, context)) {
    if (mayBeTable(entry)) names.push(entry.path);
    else if (isWorthNaming(entry) && skipped.length < MAX_TABLES) skipped.push(entry.path);
    if (names.length > MAX_TABLES) {
      throw new DataError(
        'DataMalformed',
        safe`${source.name} has more than ${MAX_TABLES} tables. Use an archive with one table.`,
      );
    }
  }
  if (names.length > 0) return { names, skipped };
  const isTable = (path: string): boolean => isDoubtfulTable({ path, isFolder: false });
  return { names: skipped.filter(isTable), skipped: skipped.filter((path) => !isTable(path)) };
}

/** The files that are most certainly tables to learn from. */
export const trainingTables = (names: readonly string[]): readonly string[] =>
  forTraining(
    [...TABLES, ...DOUBTFUL_TABLES]
      .map((kind) => names.filter((name) => kind.test(name)))
      .find((found) => found.length > 0) ?? [],
  );

/** Of several files, those with `train` in their name or folder, if there are any. */
export function forTraining(best: readonly string[]): readonly string[] {
  const named = best.filter((name) => TRAINING.test(name.split('/').at(-1) ?? ''));
  // A partition such as `mode=train` is a value of a column, unless that column is the split.
  const folderOf = (name: string): string =>
    name
      .split('/')
      .slice(0, -1)
      .findLast((folder) => !folder.includes('=') || /^(split|set|subset)=/i.test(folder)) ?? '';
  const training = named.length > 0 ? named : best.filter((name) => TRAINING.test(folderOf(name)));
  return best.length > 1 && training.length > 0 ? training : best;
}

function chosen(names: readonly string[], file: SafeText): { readonly path: string; readonly left: readonly string[] } {
  const best = trainingTables(names);
  const [path, second] = best;
  if (path === undefined) {
    throw new DataError('DataMalformed', safe`${file} has no table. Pack a CSV file whose name ends with .csv.`);
  }
  if (second === undefined) return { path, left: names.filter((name) => name !== path) };
  throw new DataError(
    'DataMalformed',
    safe`${file} has ${best.length} tables: ${fromData(preview(best))}. Use an archive with only the table to learn from.`,
  );
}
