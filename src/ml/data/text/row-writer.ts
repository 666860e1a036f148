import { ColumnRanges } from '../column-ranges.ts';
import type { Dataset, TableBuilder } from '../dataset.ts';
import { DataError } from '../errors.ts';
import {
  cellValue,
  expectedValue,
  isExtended,
  startsOf,
  writeCell,
  writeFill,
  writeUnknown,
  writeWords,
} from '../features.ts';
import { type LabelReader, labelSchema } from '../label-reader.ts';
import { plainText } from '../names.ts';
import type { Problem, Problems } from '../problems.ts';
import { RowKeys } from '../row-keys.ts';
import { type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn, TableSchema } from '../schema.ts';
import { knownWordsOf } from '../words/split-words.ts';
import type { WordLists } from '../words/word-lists.ts';
import type { TableRecord } from './cells.ts';
import { FilledCells } from './filled-cells.ts';
import type { Layout } from './layout.ts';
import { MissingCells } from './missing-cells.ts';
import { invalidCell, missingCell, totalNotes, withMappingAdvice, wrongWidth } from './row-problems.ts';
import type { SeparateLabels } from './separate-labels.ts';
import { isSign } from './signs.ts';
import type { SplitColumn } from './split-column.ts';
import { joinedText } from './text-columns.ts';
import { type Decimal, isListed, isMissing, isNullWord, plainNumber } from './values.ts';

export interface RowOptions {
  /** Name of the file, for messages. */
  readonly file: SafeText;
  readonly layout: Layout;
  /** The feature columns, in the order of the layout. */
  readonly columns: readonly SourceColumn[];
  /** Indexes of the columns with raw text. They are only checked: the caller keeps the texts. */
  readonly textAt?: readonly number[];
  /** Whether the columns were inferred from this table, and not taken from the model's. */
  readonly isInferred: boolean;
  /** Whether it is an owner's file, which can have a mapping. */
  readonly isOwn?: boolean;
  readonly decimal: Decimal;
  readonly missing: 'refuse' | 'drop' | 'fill' | undefined;
  readonly missingValues: readonly string[] | undefined;
  readonly builder: TableBuilder;
  readonly labels: LabelReader;
  readonly areQuantities: boolean;
  /** Names of the classes, if another table or the spec defines them. */
  readonly classes: readonly string[] | undefined;
  /** The labels, if they are in another file. */
  readonly beside: SeparateLabels | undefined;
  readonly problems: Problems;
  readonly split?: SplitColumn | undefined;
  /** Present if columns have words whose effects are not fitted yet. */
  readonly wordLists?: WordLists | undefined;
}

/** Converts text records to rows of numbers, and keeps the range of each column. After a problem, it only checks the records. */
export class RowWriter {
  readonly #options: RowOptions;
  /** Index of each column's first feature. */
  readonly #starts: readonly number[];
  /** Columns of plain numbers from which nothing is subtracted. */
  readonly #isPlain: readonly boolean[];
  readonly #ranges: ColumnRanges;
  readonly #missing: MissingCells;
  readonly #keys: RowKeys;
  readonly #filled: FilledCells;
  readonly #hasSignedLabels: boolean;
  /** Whether being empty is a value. Then only rows without a label are left out. */
  readonly #isEmptyValue: boolean;
  /** The known words in each text of the present record. */
  #texts: (readonly number[])[] = [];
  #dropped = 0;
  /** Number of records so far, including those that were left out. */
  #records = 0;
  /** Number of labels that were read. */
  #labelled = 0;
  #hasWrongLabel = false;
  /** The last record that became a row. */
  #last: TableRecord | undefined;

  constructor(options: RowOptions) {
    this.#options = options;
    const { columns, decimal, missingValues = [] } = options;
    this.#starts = startsOf(columns);
    this.#isEmptyValue = options.missing === 'fill' && columns.some(isExtended);
    const isUsual = decimal === 'point' && missingValues.length === 0;
    this.#isPlain = columns.map(
      ({ kind, origin, unit, empty }) =>
        isUsual && kind === 'number' && origin === undefined && unit === undefined && empty !== 'feature',
    );
    this.#hasSignedLabels = hasSignedLabels(options);
    this.#ranges = new ColumnRanges(columns);
    this.#keys = new RowKeys(columns);
    this.#filled = new FilledCells(columns.length);
    this.#missing = new MissingCells(options.layout, this.#isEmptyValue);
  }

  /** Adds a record, or its problems. @throws DataError if the table is too large, or the search for problems ends */
  add(record: TableRecord): void {
    const { layout, builder, problems, file } = this.#options;
    const { cells, row } = record;
    problems.checked(cells.length);
    if (isBlank(record)) {
      // It is a record if a separate file has a label for it.
      if (this.#options.beside === undefined || cells.length !== layout.width) return;
      if (this.#options.missing !== 'fill') {
        this.#records++;
        return;
      }
    }
    const number = this.#records++;
    if (!hasAllColumns(record, layout)) {
      problems.add('width', row, () => wrongWidth(file, layout, record));
      return;
    }
    if (this.#options.split?.read(record) === false) return;
    const { features } = layout;
    const into = builder.next;
    this.#keys.begin();
    this.#filled.begin();
    this.#texts = [];
    const text = this.#checkText(record);
    let isKept = text !== 'dropped';
    for (let i = 0; i < features.length; i++) {
      const cell = cells[features[i] as number] as string;
      const value = this.#isPlain[i] === true ? plainNumber(cell) : Number.NaN;
      if (!Number.isNaN(value)) {
        into[this.#starts[i] as number] = value;
        this.#keys.addNumber(i, value);
        if (isKept) this.#ranges.add(value, i);
        continue;
      }
      if (this.#write(record, i, into, isKept) === 'dropped') isKept = false;
    }
    if (isKept) this.#addLabel(record, number);
    else this.#dropped++;
  }

  /** If rows must be read again with offsets subtracted, all columns with these offsets; else undefined. */
  shifted(): readonly SourceColumn[] | undefined {
    return this.#options.problems.isEmpty ? this.#ranges.shifted() : undefined;
  }

  /** @throws DataError with all problems of the table */
  finish(schema: Omit<TableSchema, 'classes'>, notes: readonly SafeText[]): Dataset {
    const { builder, labels, file, beside, problems, split } = this.#options;
    try {
      if (beside !== undefined && beside.count !== this.#records) {
        throw new DataError(
          'DataShapeMismatch',
          safe`${file} has ${this.#records} records, but ${beside.file} has ${beside.count} labels. Each record needs one label.`,
        );
      }
      // The labels as a whole can only be judged if nearly all of them were read.
      if (this.#hasWrongLabel || this.#labelled <= 0.9 * (this.#records - this.#dropped)) problems.check();
      if (this.#labelled === 0) {
        split?.checkNotEmpty();
        const why = this.#dropped === 0 ? 'a header but no rows' : 'no row without missing cells';
        const advice = this.#missing.notes(0, this.#dropped).slice(-1)[0] ?? 'Use a CSV file with one record per row.';
        throw new DataError('DataMalformed', safe`${file} has ${why}. ${advice}`);
      }
      const read = labels.finish();
      problems.check();
      const [totalNote] = totalNotes(this.#last);
      const built = builder.finish({
        classes: read.classes,
        relabelled: read.relabelled,
        schema: { ...schema, ...labelSchema(read) },
        notes: [
          ...(totalNote === undefined ? [] : [totalNote]),
          ...notes,
          ...read.notes,
          ...this.#missing.notes(builder.rows, this.#dropped),
        ],
      });
      const table = totalNote === undefined ? built : { ...built, totalNote };
      const keyed = this.#options.columns.length === 0 ? table : { ...table, keys: this.#keys.finish() };
      const worded = this.#options.wordLists?.attachTo(keyed) ?? keyed;
      return this.#filled.attachTo(split?.finish(worded) ?? worded);
    } catch (error) {
      this.discard();
      throw problems.endedBy(error);
    }
  }

  discard(): void {
    this.#options.builder.discard();
    this.#options.wordLists?.discard();
  }

  /**
   * Writes a cell that is not a plain number, or reports its problem.
   * @param isKept false if the row is left out anyway, so that only missing cells are counted
   */
  #write(record: TableRecord, i: number, into: Float32Array | Uint8Array, isKept: boolean): 'dropped' | undefined {
    const { layout, columns, decimal, missing, missingValues, file, problems, isInferred } = this.#options;
    const at = layout.features[i] as number;
    const column = columns[i] as SourceColumn;
    const start = this.#starts[i] as number;
    const cell = record.cells[at] ?? '';
    const isStated = isListed(cell, missingValues);
    if (column.words !== undefined) {
      const words = isStated ? [] : knownWordsOf(cell, column.words);
      this.#texts.push(words);
      if (cell !== '' && !isStated) {
        writeWords(words, column, into, start);
        // Line breaks depend on the system that has saved the file.
        this.#keys.addCode(i, plainText(cell).replaceAll(/\s+/g, ' '));
        return undefined;
      }
    }
    const problem = isStated ? 'missing' : writeCell(cell, column, decimal, into, start);
    const isOther = problem === 'invalid' && column.open === true;
    if (isOther) writeUnknown(column, into, start);
    if (isOther || (column.codes !== undefined && problem !== 'missing')) {
      this.#keys.addCode(i, plainText(cell));
      if (problem === 'invalid') this.#missing.addUnknown(cell, at, safe`counts as none of them`);
      return undefined;
    }
    if (problem === undefined) {
      if (column.categories === undefined) {
        const value = cellValue(cell, column, decimal);
        this.#keys.addNumber(i, value);
        if (isKept && column.kind === 'number') this.#ranges.add(value, i);
      } else this.#keys.addCategory(i, into.indexOf(1, start) - start);
      return undefined;
    }
    const isText = column.kind === 'category';
    // An unknown category is treated like a missing cell, if the spec says how to handle these.
    const isAbsent = problem === 'missing' || isText;
    const mayBeValue = isText && missingValues === undefined;
    if (isAbsent && (missing === 'drop' || (missing === 'fill' && writeFill(problem, column, into, start)))) {
      const isNeutral = problem === 'invalid' && this.#isEmptyValue;
      if (!isNeutral) this.#missing.add(cell, at, mayBeValue);
      if (!isNeutral) this.#filled.add(i);
      if (problem === 'invalid' && !isInferred)
        this.#missing.addUnknown(cell, at, isNeutral ? safe`counts as none of them` : safe`is read as missing`);
      return missing === 'drop' ? 'dropped' : undefined;
    }
    if (!isKept) return undefined;
    const place = { file, layout, record, at };
    problems.add(`${problem} ${at}`, record.row, () => {
      const found = isAbsent
        ? missingCell(place, expectedValue(column), missing === 'fill' ? 'drop' : 'drop or fill', mayBeValue)
        : invalidCell(place, column, isInferred);
      return this.#options.isOwn === true && problem === 'invalid' ? withMappingAdvice(found, place, column) : found;
    });
    return undefined;
  }

  /** A text is missing only if all of its cells are. It is filled with the empty text. */
  #checkText(record: TableRecord): 'dropped' | undefined {
    const { textAt, layout, missing, missingValues, file, problems } = this.#options;
    const at = textAt?.[0];
    if (textAt === undefined || at === undefined) return undefined;
    if (joinedText(record, textAt, missingValues) !== '') return undefined;
    if (missing === 'drop' || missing === 'fill') this.#missing.add('', at, false);
    else
      problems.add('no text', record.row, () =>
        missingCell({ file, layout, record, at }, safe`a text`, 'drop or fill', false),
      );
    return missing === 'drop' ? 'dropped' : undefined;
  }

  #addLabel(record: TableRecord, number: number): void {
    const { layout, builder, labels, beside, problems, missingValues, areQuantities } = this.#options;
    const label = beside === undefined ? (record.cells[layout.labelAt] ?? '') : beside.at(number);
    const isUsual = areQuantities || missingValues === undefined ? isMissing(label) : label === '';
    if ((isUsual && !this.#isClass(label)) || isListed(label, missingValues) || (areQuantities && isNullWord(label))) {
      this.#unlabelled(record, number, label);
      return;
    }
    // Once there are too many classes, all further ones would be reported too.
    if (this.#hasWrongLabel && !areQuantities) return;
    let value: number;
    try {
      value = labels.add(label, record.row, this.#options.split?.group);
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      this.#hasWrongLabel = true;
      problems.add('label', record.row, () => error);
      return;
    }
    this.#labelled++;
    this.#last = record;
    if (!problems.isEmpty) return;
    this.#filled.keep(builder.rows);
    builder.add(value);
    this.#keys.end();
    for (const words of this.#texts) this.#options.wordLists?.add(words);
    this.#options.split?.keep();
  }

  /** Whether a label that usually means a missing one is a class. */
  #isClass(label: string): boolean {
    return this.#options.classes?.includes(label) ?? (this.#hasSignedLabels && isSign(label));
  }

  #unlabelled(record: TableRecord, number: number, label: string): void {
    const { layout, beside, missing, missingValues, areQuantities, file, problems } = this.#options;
    const mayBeValue = !areQuantities && missingValues === undefined;
    if (missing === 'drop' || this.#isEmptyValue) {
      this.#dropped++;
      this.#missing.add(label, -1, mayBeValue);
      return;
    }
    // Too few labels are reported after all records were counted.
    if (beside !== undefined && number >= beside.count) return;
    problems.add('no label', record.row, (): Problem => {
      if (beside === undefined)
        return missingCell({ file, layout, record, at: layout.labelAt }, safe`a label`, 'drop', mayBeValue);
      const message = safe`${beside.file} has no label for record ${number + 1}. Add it, or set data.missing to drop.`;
      return { message, missing: 'drop' };
    });
  }
}

/** With `missing: drop`, `-` is taken for a class only if there would be just one without it. */
function hasSignedLabels({ layout, beside, missing, areQuantities }: RowOptions): boolean {
  const labels = layout.sample.map(({ cells }, i) => beside?.at(i) ?? cells[layout.labelAt] ?? '');
  return (
    !areQuantities &&
    labels.includes('+') &&
    (missing !== 'drop' || labels.every((label) => label === '+' || isMissing(label)))
  );
}

/** Whether a record has only empty cells. */
export const isBlank = ({ cells }: TableRecord): boolean => cells[0] === '' && cells.every((cell) => cell === '');

/** Whether a record has a cell for each column. Additional empty cells are allowed. */
export const hasAllColumns = ({ cells }: TableRecord, { width }: Layout): boolean =>
  cells.length === width || (cells.length > width && cells.slice(width).every((cell) => cell === ''));
