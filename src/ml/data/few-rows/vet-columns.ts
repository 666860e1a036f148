/**
 * Takes what few people have out of inferred columns: rare categories, and exact means and origins. It makes views of tables that were
 * read already, so the keys of their rows stay, and with them the held-out rows. Pure.
 */
import { sampledRows } from '../bins/column-statistics.ts';
import type { Dataset } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { featuresIn, startsOf, widthOf, writeFill, writeUnknown } from '../features.ts';
import { listedUpTo } from '../names.ts';
import { allRows } from '../row-keys.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import { nameOfColumn } from '../text/column-names.ts';
import { roundedTo } from './round-numbers.ts';
import { fewestAmong, groupsOf, Holders, MIN_ROWS, TOO_FEW } from './tally.ts';
import { type Moments, usualMoments } from './usual-moments.ts';
import { unusedName } from './vet-classes.ts';

/** If this share of the rows has a category that is left out, new rows will often have one too. */
const OPEN_SHARE = 0.02;
const READ_VALUES = 64 * 1024;
const SHOWN_COLUMNS = 5;

interface VettedColumn {
  readonly column: SourceColumn;
  /** Writes the features of a cell that is not missing, from those with which it was read. Absent if all features stay. */
  readonly write?: (read: Float32Array, from: number, into: Float32Array, to: number) => void;
  /** The number of categories that are left out. */
  readonly rare?: number;
}

/**
 * A view of `table` with columns that others may read.
 * @param keepsPlaces whether the layers need the number of features that the table has
 * @param measured the same table, if reading it is to report progress
 * @returns it, and what makes the same view of another table that was read by its schema
 * @throws DataError if no feature is left
 */
export function vetColumns(
  table: Dataset,
  keepsPlaces = false,
  measured = table,
): { readonly table: Dataset; readonly alike: (other: Dataset) => Dataset } {
  const columns = table.schema?.columns ?? [];
  const holders = categoryHolders(measured);
  const counting = { rows: table.rows, fewest: fewestAmong(table, table.labels.keys()), keepsPlaces };
  const moments = columns.some(hasCentre) ? columnMoments(table) : [];
  const vetted = columns.map((column, i): VettedColumn => {
    if (column.categories !== undefined) return vetCategories(column, holders[i] ?? [], counting);
    return hasCentre(column) ? vetCentre(column, moments[i] as Moments) : { column };
  });
  if (columns.length > 0 && featuresIn(vetted.map(({ column }) => column)) === 0) throw nothingLeft();
  const alike = (other: Dataset): Dataset => (columns.length === 0 ? other : viewOf(other, columns, vetted));
  const notes = rareNotes(vetted);
  return { table: { ...alike(table), ...(notes.length > 0 && { notes: [...notes, ...(table.notes ?? [])] }) }, alike };
}

/** For each column, the moments of the cells that are not missing, without its origin. */
export function columnMoments(table: Dataset): readonly Moments[] {
  const columns = table.schema?.columns ?? [];
  const starts = startsOf(columns);
  const read = (rows: Int32Array): Float32Array => {
    const features = table.read(rows);
    return new Float32Array(rows.length * columns.length).map((_, at) => {
      const i = at % columns.length;
      const row = (at - i) / columns.length;
      if (table.isFilled?.(rows[row] as number, i)) return Number.NaN;
      return features[row * table.columns + (starts[i] as number)] ?? Number.NaN;
    });
  };
  const rows = sampledRows(allRows(table), columns.length);
  return usualMoments({ ...table, columns: columns.length, read }, rows);
}

/** Whether the schema has a number that comes from the cells. The fill value of a boolean is only 0 or 1. */
const hasCentre = ({ kind, fill, mean, origin }: SourceColumn): boolean =>
  (mean ?? origin) !== undefined || (typeof fill === 'number' && kind !== 'boolean');

function vetCentre(read: SourceColumn, { mean, deviation }: Moments): VettedColumn {
  const centre = deviation === 0 ? 0 : roundedTo(mean + (read.origin ?? 0), deviation / 10);
  const column = {
    ...read,
    ...(read.mean !== undefined && { mean: centre }),
    ...(typeof read.fill === 'number' && { fill: centre }),
    ...(read.origin !== undefined && { origin: centre }),
  };
  const shift = (read.origin ?? 0) - (column.origin ?? 0);
  const width = widthOf(read);
  return {
    column,
    write(features, from, into, to) {
      into[to] = (features[from] as number) + shift;
      for (let i = 1; i < width; i++) into[to + i] = features[from + i] as number;
    },
  };
}

/** For each column, who has each of its categories. */
function categoryHolders(table: Dataset): readonly (readonly Holders[])[] {
  const columns = table.schema?.columns ?? [];
  const starts = startsOf(columns);
  const holders = columns.map(({ categories = [] }) => categories.map(() => new Holders()));
  const counted = [...holders.keys()].filter((i) => holders[i]?.length !== 0);
  const groups = groupsOf(table);
  const step = Math.ceil(READ_VALUES / table.columns);
  const all = counted.length === 0 ? new Int32Array() : allRows(table);
  for (let first = 0; first < all.length; first += step) {
    const rows = all.subarray(first, first + step);
    const features = table.read(rows);
    rows.forEach((row, at) => {
      for (const i of counted) {
        if (table.isFilled?.(row, i)) continue;
        const own = holders[i] as Holders[];
        own[placeOfOne(features, at * table.columns + (starts[i] as number), own.length)]?.add(groups?.[row]);
      }
    });
  }
  return holders;
}

/** Which of `count` features is 1; -1 if none is. */
function placeOfOne(features: Float32Array, from: number, count: number): number {
  for (let at = 0; at < count; at++) if (features[from + at] === 1) return at;
  return -1;
}

/** Whether so many rows have one of the rare values that a model must answer for values that it does not know. */
function areOften(rare: readonly Holders[], rows: number, fewest: number): boolean {
  const all = Holders.together(rare);
  return all.areMany(fewest) && all.rows >= OPEN_SHARE * rows;
}

function vetCategories(
  read: SourceColumn,
  holders: readonly Holders[],
  { rows, fewest, keepsPlaces }: { readonly rows: number; readonly fewest: number; readonly keepsPlaces: boolean },
): VettedColumn {
  const { categories: all = [], fill, ...rest } = read;
  const isKept = holders.map((one) => one.areMany(fewest));
  const rare = holders.filter((_, at) => !isKept[at]);
  if (rare.length === 0) return { column: { ...read, open: false } };
  const sources = [...all.keys()].filter((at) => keepsPlaces || isKept[at]);
  const categories = sources.map((at) => (isKept[at] ? (all[at] as string) : unusedName(at)));
  const open = !isKept.includes(true) || areOften(rare, rows, fewest);
  const isFillRare = typeof fill === 'string' && !categories.includes(fill);
  const column: SourceColumn = isFillRare
    ? { ...rest, categories, open, empty: 'neutral' }
    : { ...read, categories, open };
  const places = all.map((_, at) => (isKept[at] ? sources.indexOf(at) : -1));
  return {
    column,
    rare: rare.length,
    write(features, from, into, to) {
      const at = placeOfOne(features, from, all.length);
      const place = places[at] ?? -1;
      if (place >= 0) into[to + place] = 1;
      else if (at >= 0) writeUnknown(column, into, to);
    },
  };
}

function viewOf(table: Dataset, before: readonly SourceColumn[], vetted: readonly VettedColumn[]): Dataset {
  const columns = vetted.map(({ column }) => column);
  const schema = { ...table.schema, columns };
  if (vetted.every(({ write }) => write === undefined)) return { ...table, schema };
  const width = featuresIn(columns);
  const [froms, tos] = [startsOf(before), startsOf(columns)];
  const widths = columns.map(widthOf);
  const read = (rows: Int32Array): Float32Array => {
    const stored = table.read(rows);
    const features = new Float32Array(rows.length * width);
    for (let at = 0; at < rows.length; at++) {
      for (let i = 0; i < vetted.length; i++) {
        const { column, write } = vetted[i] as VettedColumn;
        const [from, to] = [at * table.columns + (froms[i] as number), at * width + (tos[i] as number)];
        if (write === undefined)
          for (let n = 0; n < (widths[i] as number); n++) features[to + n] = stored[from + n] as number;
        else if (table.isFilled?.(rows[at] as number, i)) writeFill('missing', column, features, to);
        else write(stored, from, features, to);
      }
    }
    return features;
  };
  return { ...table, columns: width, shape: width === table.columns ? table.shape : [width], schema, read };
}

function rareNotes(vetted: readonly VettedColumn[]): readonly SafeText[] {
  // The names are those of the model's inputs.
  const header = { names: vetted.map(({ column }) => column.name ?? ''), isHeaderSure: true };
  const counts = vetted.flatMap(({ rare }, i) =>
    rare === undefined ? [] : safe`${rare} of ${nameOfColumn(header, i)}`,
  );
  if (counts.length === 0) return [];
  const listed = notData(listedUpTo(counts, SHOWN_COLUMNS, (count) => count));
  return [safe`Categories ${TOO_FEW}, and count as "other": ${listed}.`];
}

export const nothingLeft = (): DataError =>
  new DataError(
    'DataMalformed',
    safe`All categories have fewer than ${MIN_ROWS} rows or groups and could identify people, so nothing is left to learn from. Add rows, or merge categories.`,
  );
