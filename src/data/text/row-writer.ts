import { ColumnRanges } from '../column-ranges.ts';
import type { Dataset, TableBuilder } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { cellValue, expectedValue, widthOf, writeCell, writeFill } from '../features.ts';
import { type LabelReader, labelSchema } from '../label-reader.ts';
import type { SourceColumn, TableSchema } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import { escapeInvisible } from './control-characters.ts';
import type { Layout } from './layout.ts';
import type { SeparateLabels } from './separate-labels.ts';
import { type Decimal, isMissing, plainNumber } from './values.ts';

export interface RowOptions {
  /** Name of the file, for messages. */
  readonly file: string;
  readonly layout: Layout;
  /** The feature columns, in the order of the layout. */
  readonly columns: readonly SourceColumn[];
  readonly decimal: Decimal;
  readonly missing: 'refuse' | 'drop' | 'fill' | undefined;
  readonly builder: TableBuilder;
  readonly names: LabelReader;
  /** The labels, if they are in another file. */
  readonly beside: SeparateLabels | undefined;
}

/** Converts text records to rows of numbers, and keeps the range of each column. */
export class RowWriter {
  readonly #options: RowOptions;
  /** Index of each column's first feature. */
  readonly #starts: readonly number[];
  /** Columns of plain numbers from which nothing is subtracted. */
  readonly #isPlain: readonly boolean[];
  readonly #ranges: ColumnRanges;
  #dropped = 0;
  /** Number of records so far, including those that were left out. */
  #records = 0;

  constructor(options: RowOptions) {
    this.#options = options;
    const { columns, decimal } = options;
    let start = 0;
    this.#starts = columns.map((column) => {
      const own = start;
      start += widthOf(column);
      return own;
    });
    this.#isPlain = columns.map(
      ({ kind, origin, unit }) =>
        kind === 'number' && origin === undefined && unit === undefined && decimal === 'point',
    );
    this.#ranges = new ColumnRanges(columns);
  }

  /** Adds a record. @throws DataError that names the row and the fix */
  add(record: TableRecord): void {
    const { layout, builder, names, beside, file } = this.#options;
    const { cells, row } = record;
    if (!hasAllColumns(record, layout, file)) return;
    const number = this.#records++;
    const { features, labelAt } = layout;
    const into = builder.next;
    for (let i = 0; i < features.length; i++) {
      const cell = cells[features[i] as number] as string;
      const value = this.#isPlain[i] === true ? plainNumber(cell) : Number.NaN;
      if (Number.isNaN(value)) {
        if (!this.#write(record, i, into)) return;
        continue;
      }
      into[this.#starts[i] as number] = value;
      this.#ranges.add(value, i);
    }
    const label = beside === undefined ? (cells[labelAt] ?? '') : beside.at(number);
    if (isMissing(label)) this.#unlabelled(record, number);
    else builder.add(names.add(label, row));
  }

  /** If rows must be read again with offsets subtracted, all columns with these offsets; else undefined. */
  shifted(): readonly SourceColumn[] | undefined {
    return this.#ranges.shifted();
  }

  /** @throws DataError if there are no rows, or the labels do not fit the classes */
  finish(schema: Omit<TableSchema, 'classes'>, notes: readonly string[]): Dataset {
    const { builder, names, file, beside } = this.#options;
    try {
      if (beside !== undefined && beside.count !== this.#records) {
        throw new DataError(
          'DataShapeMismatch',
          `${file} has ${this.#records} records, but ${beside.file} has ${beside.count} labels. Each record needs one label.`,
        );
      }
      if (builder.rows === 0) {
        const why = this.#dropped === 0 ? 'a header but no rows' : 'no row without missing cells';
        throw new DataError('DataMalformed', `${file} has ${why}. Use a CSV file with one record per row.`);
      }
      const labels = names.finish();
      const { classes, relabelled, notes: more } = labels;
      const dropped = this.#dropped === 0 ? [] : [`Rows with missing cells are left out: ${this.#dropped}.`];
      return builder.finish({
        classes,
        relabelled,
        schema: { ...schema, ...labelSchema(labels) },
        notes: [...notes, ...more, ...dropped],
      });
    } catch (error) {
      this.discard();
      throw error;
    }
  }

  discard(): void {
    this.#options.builder.discard();
  }

  /** Writes a cell that is not a plain number. @returns false if the row is left out */
  #write(record: TableRecord, i: number, into: Float32Array | Uint8Array): boolean {
    const { layout, columns, decimal, missing, file } = this.#options;
    const at = layout.features[i] as number;
    const column = columns[i] as SourceColumn;
    const start = this.#starts[i] as number;
    const cell = record.cells[at] ?? '';
    const problem = writeCell(cell, column, decimal, into, start);
    if (problem === undefined) {
      if (column.kind === 'number') this.#ranges.add(cellValue(cell, column, decimal), i);
      return true;
    }
    // An unknown category is treated like a missing cell, if the spec says how to handle these.
    const isAbsent = problem === 'missing' || column.kind === 'category';
    if (isAbsent && missing === 'fill' && writeFill(column, into, start)) return true;
    if (isAbsent) return this.#missing(record, at, expectedValue(column));
    throw new DataError(
      'DataMalformed',
      `Row ${record.row} of ${file} has "${escapeInvisible(cell.slice(0, 40))}" in column ${at + 1}, which must be ${expectedValue(column)}. ` +
        `Fix or remove the row${otherSpelling(cell)}.`,
    );
  }

  #unlabelled(record: TableRecord, number: number): void {
    const { layout, beside, missing } = this.#options;
    if (beside === undefined || missing === 'drop') {
      this.#missing(record, layout.labelAt, 'a label');
      return;
    }
    // Too few labels are reported after all records were counted.
    if (number >= beside.count) return;
    throw new DataError(
      'DataMalformed',
      `${beside.file} has no label for record ${number + 1}. Add it, or set data.missing to drop.`,
    );
  }

  #missing({ cells, row }: TableRecord, at: number, wanted: string): false {
    const { missing, file } = this.#options;
    if (cells.every((cell) => cell === '')) return false;
    if (missing === 'drop') {
      this.#dropped++;
      return false;
    }
    const cell = cells[at] ?? '';
    const shown = cell === '' ? 'an empty cell' : `"${escapeInvisible(cell.slice(0, 40))}"`;
    const fix = missing === 'fill' ? 'to drop' : 'to drop or fill';
    throw new DataError(
      'DataMalformed',
      `Row ${row} of ${file} has ${shown} in column ${at + 1}, which must be ${wanted}. Fix or remove the row, or set data.missing ${fix}.`,
    );
  }
}

/**
 * Whether a record has a cell for each column. Additional empty cells are allowed.
 * @returns false for an empty record of another width
 * @throws DataError for other records that are too short or too long
 */
export function hasAllColumns({ cells, row }: TableRecord, { width, standard }: Layout, file: string): boolean {
  if (cells.length === width) return true;
  if (cells.every((cell) => cell === '')) return false;
  if (cells.length > width && cells.slice(width).every((cell) => cell === '')) return true;
  throw new DataError(
    'DataMalformed',
    `Row ${row} of ${file} has ${cells.length} columns, but ${standard} has ${width}. Fix or remove the row.`,
  );
}

/** An additional fix, if the cell may be a number with another decimal mark. */
const otherSpelling = (cell: string): string =>
  /^[+-]?\d[\d.,]*$/.test(cell) ? ', or set data.dialect.decimal to the decimal mark of the file' : '';
