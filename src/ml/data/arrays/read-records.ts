import { elementsOf } from '../../../lib/codec/index.ts';
import { ColumnRanges } from '../column-ranges.ts';
import { columnsOf, type Dataset, type ReadContext, TableBuilder } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { originsOf } from '../features.ts';
import { type LabelOptions, labelReader, labelSchema, type ReadLabels } from '../label-reader.ts';
import { type Problem, Problems } from '../problems.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn, TableSchema } from '../schema.ts';
import type { NumberElement } from './elements.ts';
import { type ArrayLabels, checkRows } from './read-labels.ts';
import { eachRow, type RecordArray } from './record-array.ts';

/** What is known about classes and records. */
export interface ArrayOptions extends LabelOptions {
  readonly shape?: readonly number[] | undefined;
}

/** Opens the array at its first record. It may be called twice, since some arrays are read a second time. */
export type OpenArray = <T>(use: (array: RecordArray) => Promise<T>) => Promise<T>;

/** The labels from a separate array, or the column of the records that has them. */
export type LabelPlace = ArrayLabels | { readonly column: number };

interface Layout {
  readonly shape: readonly number[];
  readonly columns: number;
  readonly kind: 'uint8' | 'float32';
}

/**
 * Reads an array of records into a table. Bytes stay bytes, other numbers become float32. If a column has numbers that would become
 * equal as float32, the array is read again with an offset subtracted.
 * @throws DataError
 */
export async function readRecords(
  open: OpenArray,
  labels: LabelPlace,
  wanted: ArrayOptions,
  context: ReadContext,
): Promise<Dataset> {
  const read = (columns?: readonly SourceColumn[]) =>
    open((array) => tableOf(numbersIn(array), labels, wanted, context, columns));
  const { table, shifted } = await read(wanted.schema?.columns);
  if (shifted === undefined) return table;
  table.close();
  return (await read(shifted)).table;
}

function numbersIn(array: RecordArray): RecordArray<NumberElement> {
  const { element, name } = array;
  if (element.kind === 'number') return { ...array, element };
  throw new DataError(
    'DataMalformed',
    safe`${name} has text, but records must be numbers. Save x.astype("float32"), or save the table as a CSV file.`,
  );
}

async function tableOf(
  array: RecordArray<NumberElement>,
  labels: LabelPlace,
  wanted: ArrayOptions,
  context: ReadContext,
  known: readonly SourceColumn[] | undefined,
): Promise<{ readonly table: Dataset; readonly shifted?: readonly SourceColumn[] | undefined }> {
  const { element, name } = array;
  const { shape, columns, kind } = layoutOf(array, labels, wanted, context);
  const origins = known && originsOf({ columns: known });
  const ranges =
    known === undefined && element.isWide
      ? new ColumnRanges(new Array<SourceColumn>(columns).fill({ kind: 'number' }))
      : undefined;
  const inside = 'column' in labels ? { at: labels.column, names: labelReader(name, wanted) } : undefined;
  const classes = 'column' in labels ? (wanted.classes ?? 0) : labels.classes;
  const builder = new TableBuilder({ file: name, shape, classes, task: wanted.task, kind }, context);
  const problems = new Problems(name);
  try {
    await eachRow(array, context, (view, at, row) => {
      problems.checked(columns);
      const into = builder.next;
      for (let i = 0; i < columns; i++) {
        const value = element.get(view, at + (inside === undefined || i < inside.at ? i : i + 1));
        if (!Number.isFinite(Math.fround(value)))
          problems.add(`column ${i}`, row + 1, () => notFinite(value, row, i, name));
        ranges?.add(value, i);
        into[i] = origins === undefined ? value : value - (origins[i] ?? 0);
      }
      const id = inside?.names.add(String(element.get(view, at + inside.at)), row + 1);
      builder.add(id ?? ('values' in labels ? (labels.values[row] as number) : 0));
    });
    const found = inside?.names.finish();
    problems.check();
    const read = 'values' in labels ? labels : found;
    const table = builder.finish({ ...found, schema: schemaOf(known, read), notes: read?.notes });
    return { table, shifted: ranges?.shifted() };
  } catch (error) {
    builder.discard();
    throw problems.endedBy(error);
  }
}

function schemaOf(
  columns: readonly SourceColumn[] | undefined,
  labels: Pick<ReadLabels, 'names' | 'unit'> = {},
): TableSchema | undefined {
  if (columns === undefined && labels.names === undefined && labels.unit === undefined) return undefined;
  return { columns: columns ?? [], ...labelSchema(labels) };
}

function layoutOf(
  { shape: sizes, element, name }: RecordArray<NumberElement>,
  labels: LabelPlace,
  wanted: ArrayOptions,
  context: ReadContext,
): Layout {
  const [rows = 0, ...sides] = sizes;
  if (sizes.length === 0 || rows === 0) {
    throw new DataError('DataMalformed', safe`${name} has no records: its shape is (${notData(sizes.join(', '))}).`);
  }
  if ('values' in labels && labels.values.length !== rows) {
    throw new DataError(
      'DataShapeMismatch',
      safe`${name} has ${rows} records, but ${labels.name} has ${labels.values.length} labels. Each record needs one label.`,
    );
  }
  checkRows(rows, name, context);
  const width = columnsOf(sides.length === 0 ? [1] : sides, name, context.limits);
  const own = 'column' in labels ? [width - 1] : sides.length === 0 ? [1] : sides;
  const columns = columnsOf(own, name, context.limits);
  const shape = wanted.shape ?? own;
  if (elementsOf(shape) !== columns) {
    throw new DataError(
      'DataShapeMismatch',
      concat(
        safe`The records of ${name} have shape [${notData(own.join(', '))}], but data.shape is [${notData(shape.join(', '))}]. `,
        'Set data.shape to the shape of a record, or remove it.',
      ),
    );
  }
  return { shape, columns, kind: element.isByte && 'values' in labels ? 'uint8' : 'float32' };
}

const notFinite = (value: number, row: number, column: number, name: SafeText): Problem => ({
  message: safe`Row ${row + 1} of ${name} has ${fromData(value)} in column ${column + 1}, which must be a finite number. Fix or remove the row.`,
});
