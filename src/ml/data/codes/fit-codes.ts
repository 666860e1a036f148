/**
 * A table is read with the index of each code, since effects must come from the training rows alone, which are not known by then.
 * This replaces the indexes by the effects. Pure. See ADR 117.
 */
import type { Dataset } from '../dataset.ts';
import { featuresIn, startsOf, widthOf } from '../features.ts';
import { labelsAt } from '../label-arrays.ts';
import type { SourceColumn, TableSchema } from '../schema.ts';
import type { Rows } from '../split.ts';
import type { Tables } from '../tables.ts';
import { nameOfColumn } from '../text/column-names.ts';
import { mix } from '../validation-rows.ts';
import { type Effects, effectCount, effectsOf, rowsOfCodes } from './effects.ts';

/** A training row gets effects from the rows of the other folds, so that its features say nothing about its own label. */
const FOLDS = 5;
/** Codes and effects of all columns must fit into a manifest. */
const MAX_CODE_BYTES = 768 * 1024;
const NUMBER_BYTES = 9;
const READ_VALUES = 256 * 1024;

export interface FitCodesOptions {
  readonly train: Rows;
  /** Whether held-out rows may have the input of a training row. Otherwise, equal inputs share a fold. */
  readonly hasRepeats: boolean;
  /** That of a restored version. Its effects stay, so that it answers as before. */
  readonly stored?: TableSchema | undefined;
}

interface FittedColumn {
  /** For the schema of the version. */
  readonly column: SourceColumn;
  /** By the indexes that the table has: the effects without each fold, and last those of all training rows. */
  readonly byFold?: readonly Effects[];
  /** Codes of training rows for which there is no room. */
  readonly leftOut?: number;
}

const hasIndexes = ({ codes, effects }: SourceColumn): boolean => codes !== undefined && effects === undefined;

/** A schema with which a table is read into indexes again. */
export const withoutEffects = (schema: TableSchema): TableSchema => ({
  ...schema,
  columns: schema.columns.map(({ effects: _, ...column }) => column),
});

/** Views of the tables with effects. They are those of the shared table, also in a validator's own. */
export function fitCodes(tables: Tables, { train, hasRepeats, stored }: FitCodesOptions): Tables {
  const { shared, own } = tables;
  const columns = shared.schema?.columns ?? [];
  const coded = columns.filter(hasIndexes).length;
  if (coded === 0) return tables;
  const rows = train.toSorted();
  const folds = new Uint8Array(shared.rows).fill(FOLDS);
  for (const row of rows) folds[row] = (mix(FOLDS, hasRepeats ? row : (shared.keys?.[row] ?? row) | 0) >>> 0) % FOLDS;
  const starts = startsOf(columns);
  const fitted = columns.map((column, i): FittedColumn => {
    if (!hasIndexes(column)) return { column };
    const indexes = featureOf(shared, rows, starts[i] as number);
    const effects = stored?.columns[i]?.effects;
    return fitColumn(column, { table: shared, rows, indexes, folds, effects, maxBytes: MAX_CODE_BYTES / coded });
  });
  const names = columns.map(({ name = '' }) => name);
  const notes = fitted.flatMap(({ leftOut }, i) =>
    leftOut
      ? [
          `The ${leftOut} rarest codes of column ${nameOfColumn(names, i)} do not fit into a version, and count as unknown.`,
        ]
      : [],
  );
  return {
    ...tables,
    shared: { ...viewOf(shared, fitted, folds), notes: [...notes, ...(shared.notes ?? [])] },
    ...(own && { own: viewOf(own, fitted) }),
  };
}

interface ColumnRows {
  readonly table: Dataset;
  /** The training rows, and the index of the code of each. */
  readonly rows: Rows;
  readonly indexes: Int32Array;
  /** For each row of the table. */
  readonly folds: Uint8Array;
  /** Those of a restored version. */
  readonly effects: Effects | undefined;
  readonly maxBytes: number;
}

function fitColumn(column: SourceColumn, { table, rows, indexes, folds, effects, maxBytes }: ColumnRows): FittedColumn {
  const { codes = [] } = column;
  const { classes } = table;
  const counts = rowsOfCodes(indexes, codes.length);
  const kept = effects === undefined ? frequentCodes(codes, counts, effectCount(classes), maxBytes) : [...codes.keys()];
  const isKept = new Set(kept);
  const known = indexes.map((code) => (isKept.has(code) ? code : -1));
  const without = (fold: number): Effects => {
    const isUsed = (_: number, at: number): boolean => folds[rows[at] as number] !== fold;
    const labels = labelsAt(table.labels, rows.filter(isUsed));
    return effectsOf({ codes: known.filter(isUsed), labels, classes }, codes.length);
  };
  const all = effects ?? without(FOLDS);
  return {
    column: {
      ...column,
      codes: kept.map((code) => codes[code] as string),
      effects: all.map((ofFeature) => kept.map((code) => ofFeature[code] as number)),
    },
    byFold: [...Array.from({ length: FOLDS }, (_, fold) => without(fold)), all],
    leftOut: counts.filter((count, code) => count > 0 && !isKept.has(code)).length,
  };
}

/** The indexes of the most frequent codes that fit, in their order. Those that only held-out rows have are not among them. */
function frequentCodes(codes: readonly string[], counts: Int32Array, effects: number, maxBytes: number): number[] {
  const used = [...codes.keys()].filter((code) => counts[code] !== 0);
  const kept: number[] = [];
  let bytes = 0;
  for (const code of used.sort((a, b) => (counts[b] as number) - (counts[a] as number))) {
    bytes += Buffer.byteLength(JSON.stringify(codes[code])) + effects * NUMBER_BYTES;
    if (bytes > maxBytes) break;
    kept.push(code);
  }
  return kept.sort((a, b) => a - b);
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
      for (const { column, byFold } of fitted) {
        const end = to + widthOf(column);
        if (byFold !== undefined) {
          const code = stored[from++] as number;
          for (const effects of byFold[folds?.[row] ?? FOLDS] as Effects)
            features[to++] = code < 0 ? 0 : (effects[code] as number);
        }
        while (to < end) features[to++] = stored[from++] as number;
      }
    }
    return features;
  };
  const shape = width === table.columns ? table.shape : [width];
  return { ...table, columns: width, shape, schema: { ...table.schema, columns }, read };
}
