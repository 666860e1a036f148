/**
 * A table is read with the index of each code and word, since effects must come from the training rows alone, which are not known by
 * then. This replaces the indexes by the effects. Pure. See ADRs 117 and 119.
 */
import type { Dataset } from '../dataset.ts';
import { featuresIn, needsEffects, startsOf, valueWidthOf, widthOf } from '../features.ts';
import { commonCounts, MIN_ROWS } from '../few-rows/tally.ts';
import { labelsAt } from '../label-arrays.ts';
import { safe } from '../safe-text.ts';
import type { SourceColumn, TableSchema } from '../schema.ts';
import type { Rows } from '../split.ts';
import type { Tables } from '../tables.ts';
import { nameOfColumn } from '../text/column-names.ts';
import { mix } from '../validation-rows.ts';
import { fitWords } from '../words/fit-words.ts';
import { type Effects, effectsOf, rowsOfCodes } from './effects.ts';
import { type FittedColumn, FOLDS, mostFrequent, type TrainingRows } from './fitted-column.ts';

/** Codes, words and effects of all columns must fit into a manifest. */
const MAX_CODE_BYTES = 768 * 1024;
/** With fewer groups, one fold could get most of the rows. */
const MIN_GROUPS = 4 * FOLDS;
const READ_VALUES = 256 * 1024;

export interface FitCodesOptions {
  readonly train: Rows;
  /** Whether held-out rows may have the input of a training row. Otherwise, equal inputs share a fold. */
  readonly hasRepeats: boolean;
  /** That of a restored version. Its effects stay, so that it answers as before. */
  readonly stored?: TableSchema | undefined;
  /** Whether codes and words of few people may be listed. */
  readonly isPublic?: boolean;
}

/** A schema with which a table is read into indexes again. */
export const withoutEffects = (schema: TableSchema): TableSchema => ({
  ...schema,
  columns: schema.columns.map(({ effects: _, ...column }) => column),
});

/** Views of the tables with the effects of codes and words. They are those of the shared table, also in a validator's own. */
export function fitCodes(tables: Tables, { train, hasRepeats, stored, isPublic = false }: FitCodesOptions): Tables {
  const { shared, own } = tables;
  const columns = shared.schema?.columns ?? [];
  const coded = columns.filter(needsEffects).length;
  if (coded === 0) return tables;
  const rows = train.toSorted();
  const folds = foldsOf(shared, rows, hasRepeats);
  const starts = startsOf(columns);
  const texts = columns.filter(({ kind }) => kind === 'text');
  const fitted = columns.map((column, i): FittedColumn => {
    if (!needsEffects(column)) return { column };
    const effects = stored?.columns[i]?.effects;
    const training = { table: shared, rows, folds, effects, isPublic, maxBytes: MAX_CODE_BYTES / coded };
    return column.kind === 'text'
      ? fitWords(column, texts.indexOf(column), training)
      : fitColumn(column, featureOf(shared, rows, starts[i] as number), training);
  });
  // The names are those of the model's inputs.
  const header = { names: columns.map(({ name = '' }) => name), isHeaderSure: true };
  const notes = fitted.flatMap(({ note }, i) => note?.(nameOfColumn(header, i)) ?? []);
  return {
    ...tables,
    shared: { ...viewOf(shared, fitted, folds), notes: [...notes, ...(shared.notes ?? [])] },
    ...(own && { own: viewOf(own, fitted) }),
  };
}

/**
 * The fold of each row. If whole groups are held out, a group has one fold. Otherwise, a text or code that all rows of a patient have
 * would give their label away in training, and tell nothing about a new patient.
 */
function foldsOf({ rows, keys, splitBy }: Dataset, train: Rows, hasRepeats: boolean): Uint8Array {
  const groups = splitBy?.kind === 'group' ? splitBy.values : undefined;
  const seen = new Set<number | undefined>();
  const hasManyGroups = groups !== undefined && train.some((row) => seen.add(groups[row]).size >= MIN_GROUPS);
  const together = hasManyGroups ? groups : hasRepeats ? undefined : keys;
  const folds = new Uint8Array(rows).fill(FOLDS);
  for (const row of train) folds[row] = (mix(FOLDS, (together?.[row] ?? row) | 0) >>> 0) % FOLDS;
  return folds;
}

/** @param indexes the code of each training row */
function fitColumn(column: SourceColumn, indexes: Int32Array, training: TrainingRows): FittedColumn {
  const { table, rows, folds, effects, isPublic, maxBytes } = training;
  const { codes = [] } = column;
  const { classes } = table;
  const counts = isPublic
    ? rowsOfCodes(indexes, codes.length)
    : commonCounts(table, rows, codes.length, (_, at) => [indexes[at] as number]);
  const kept = effects === undefined ? mostFrequent(codes, counts, classes, maxBytes) : [...codes.keys()];
  const isKept = new Set(kept);
  const known = indexes.map((code) => (isKept.has(code) ? code : -1));
  const without = (fold: number): Effects => {
    const isUsed = (_: number, at: number): boolean => folds[rows[at] as number] !== fold;
    const labels = labelsAt(table.labels, rows.filter(isUsed));
    return effectsOf({ codes: known.filter(isUsed), labels, classes }, codes.length);
  };
  const all = effects ?? without(FOLDS);
  const byFold = [...Array.from({ length: FOLDS }, (_, fold) => without(fold)), all];
  const leftOut = counts.filter((count, code) => count > 0 && !isKept.has(code)).length;
  return {
    column: {
      ...column,
      codes: kept.map((code) => codes[code] as string),
      effects: all.map((ofFeature) => kept.map((code) => ofFeature[code] as number)),
    },
    write({ feature: code, fold }, into, at) {
      for (const [i, ofFeature] of (byFold[fold] as Effects).entries())
        into[at + i] = code < 0 ? 0 : (ofFeature[code] as number);
    },
    note: (name) =>
      leftOut > 0
        ? safe`The ${leftOut} rarest codes of column ${name} do not fit into a version, and count as unknown.`
        : kept.length === 0
          ? safe`No code of column ${name} is in ${MIN_ROWS} training rows or groups, so nothing is learned from it.`
          : undefined,
  };
}

/** One feature of some rows, as whole numbers. */
export function featureOf(table: Dataset, rows: Rows, feature: number): Int32Array {
  const values = new Int32Array(rows.length);
  const step = Math.ceil(READ_VALUES / table.columns);
  for (let start = 0; start < rows.length; start += step) {
    const features = table.read(rows.subarray(start, start + step));
    for (let at = feature, row = start; at < features.length; at += table.columns)
      values[row++] = features[at] as number;
  }
  return values;
}

/** @param folds absent if the effects come from none of its rows */
function viewOf(table: Dataset, fitted: readonly FittedColumn[], folds?: Uint8Array): Dataset {
  const columns = fitted.map(({ column }) => column);
  const width = featuresIn(columns);
  const read = (rows: Int32Array): Float32Array => {
    const stored = table.read(rows);
    const features = new Float32Array(rows.length * width);
    let [from, to] = [0, 0];
    for (const row of rows) {
      for (const { column, write } of fitted) {
        const end = to + widthOf(column);
        if (write !== undefined) {
          write({ table, row, feature: stored[from++] as number, fold: folds?.[row] ?? FOLDS }, features, to);
          to += valueWidthOf(column);
        }
        while (to < end) features[to++] = stored[from++] as number;
      }
    }
    return features;
  };
  const shape = width === table.columns ? table.shape : [width];
  return { ...table, columns: width, shape, schema: { ...table.schema, columns }, read };
}
