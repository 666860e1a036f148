/** Decides which cells of a request a model takes as they are, fills in, lets through or refuses. See ADR 143. Pure. */
import { isRecord } from '../../lib/base/index.ts';
import { codeOf } from './codes/code-index.ts';
import { BadInputError } from './errors.ts';
import { categoryOf, isOpen, takesMissing } from './features.ts';
import { type Cell, type Instance, valuesByName } from './instances.ts';
import { withoutZeros } from './mapping/column-cells.ts';
import { listedInFull } from './names.ts';
import type { SourceColumn, TableSchema } from './schema.ts';
import { type PublicNames, shownCategories, withMissingValues } from './shown-schema.ts';
import { isListed, isMissing, isNullWord, needsOrder, orderOf, plainNumber } from './text/values.ts';
import { hasKnownWord } from './words/split-words.ts';

/** Of a value, so much is repeated in an answer. */
const MAX_SHOWN_LENGTH = 60;

/** The cells of one column that were empty. `column` is its name, or else its number from 1 on. */
export interface FilledCells {
  readonly column: string;
  /** The indexes of the rows. */
  readonly instances: readonly number[];
}

/** The cells of one column with one value that the model does not know. */
export interface UnknownCells extends FilledCells {
  readonly value: string;
}

export interface ReadRows {
  /** For `featuresOf`, which refuses all other wrong cells. */
  readonly instances: readonly Instance[];
  readonly filled: readonly FilledCells[];
  readonly unknown: readonly UnknownCells[];
  /** Whether no cell was changed, filled or unknown. */
  readonly isAsSent: boolean;
}

export interface ReadRowsOptions {
  /** Name of the model, for messages. */
  readonly model: string;
  readonly schema: TableSchema | undefined;
  /** Whether a closed column takes a value that it does not know. */
  readonly allowsUnknown: boolean;
  readonly spec: PublicNames;
  /** Whether others must be able to repeat the answer without `spec`. Then only refusals depend on that. */
  readonly isSigned?: boolean | undefined;
}

/** Whether a trimmed cell has no value. NA and the like are words of a text, and can be categories. */
export function isEmptyCell(cell: string, { kind, categories, codes, missingValues }: SourceColumn): boolean {
  if (isListed(cell, missingValues)) return true;
  if (kind === 'text') return cell === '';
  if (kind !== 'category') return isMissing(cell) || isNullWord(cell);
  return isMissing(cell) && (codes ?? categories)?.includes(cell) !== true;
}

/** @throws BadInputError for a row without any value, an unknown value of a closed column, or a date that can be two days */
export function readRows(given: readonly Instance[], options: ReadRowsOptions): ReadRows {
  const ofVersion = options.schema?.columns ?? [];
  const columns = ofVersion.map((column) => withMissingValues(column, options.spec));
  if (columns.length === 0 || (columns.every(takesAnyNumber) && given.every(hasOnlyNumbers)))
    return { instances: given, filled: [], unknown: [], isAsSent: true };
  const readers = columns.map((column, at) => new ColumnReader(column, ofVersion[at] as SourceColumn, at, options));
  let isAsSent = true;
  const instances = given.map((instance, i): Instance => {
    const values = isRecord(instance) ? valuesByName(instance, i, options) : instance;
    if (values.length !== readers.length) return instance;
    let changed: Cell[] | undefined;
    let hasValue = false;
    for (let at = 0; at < readers.length; at++) {
      const value = values[at] as Cell;
      const cell = (readers[at] as ColumnReader).read(value, i);
      hasValue ||= cell !== null;
      if (cell === value) continue;
      changed ??= [...values];
      changed[at] = cell;
      isAsSent = false;
    }
    if (!hasValue)
      throw new BadInputError(`Instance ${i} has no value at all. Give at least one of its columns a value.`);
    return changed ?? values;
  });
  const filled = readers.flatMap(({ name: column, filled }) =>
    filled.length === 0 ? [] : { column, instances: filled },
  );
  const unknown = readers.flatMap(({ name: column, unknown }) =>
    [...(unknown ?? [])].map(([value, instances]) => ({ column, value, instances })),
  );
  return { instances, filled, unknown, isAsSent: isAsSent && filled.length + unknown.length === 0 };
}

const takesAnyNumber = ({ kind, missingValues }: SourceColumn): boolean =>
  kind === 'number' && missingValues === undefined;
const hasOnlyNumbers = (row: Instance): boolean =>
  Array.isArray(row) && row.every((value) => typeof value === 'number');

class ColumnReader {
  readonly name: string;
  readonly filled: number[] = [];
  unknown: Map<string, number[]> | undefined;
  readonly #column: SourceColumn;
  readonly #ofVersion: SourceColumn;
  readonly #options: ReadRowsOptions;

  /** @param column `ofVersion`, with the missing values of the spec */
  constructor(column: SourceColumn, ofVersion: SourceColumn, at: number, options: ReadRowsOptions) {
    this.name = column.name ?? String(at + 1);
    this.#column = column;
    this.#ofVersion = ofVersion;
    this.#options = options;
  }

  /** The value in the spelling of the model; null if it is empty. @param i the index of its row */
  read(value: Cell, i: number): Cell {
    const column = this.#column;
    const { kind } = column;
    if (typeof value === 'number' && takesAnyNumber(column)) return value;
    const cell = value === null ? '' : String(value).trim();
    if (isEmptyCell(cell, column)) {
      if (!takesMissing(column)) throw this.#refusal(i, cell, 'which cannot be empty in this model');
      if (this.#options.isSigned === true && !isEmptyCell(cell, this.#ofVersion))
        throw this.#refusal(i, cell, 'which only the spec lists as missing. For a signed answer, send null');
      this.filled.push(i);
      return null;
    }
    if (kind === 'date' && column.dates === undefined && needsOrder(cell) && orderOf(cell) === undefined)
      throw this.#refusal(i, cell, 'in which the day or the month can come first. Write dates such as 2024-01-31');
    if (kind !== 'category' && kind !== 'text') return value;
    const { categories = [], codes, words } = column;
    if (words === undefined ? codes !== undefined && codeOf(cell, codes) >= 0 : hasKnownWord(cell, words)) return value;
    if (categoryOf(cell, categories) >= 0) return value;
    // The category 1.0 of a CSV file is 1 in other formats.
    const number = plainNumber(withoutZeros(cell));
    const spelled = Number.isNaN(number)
      ? undefined
      : categories.find((name) => plainNumber(withoutZeros(name)) === number);
    if (spelled === undefined) this.#letThrough(cell, i);
    return spelled ?? value;
  }

  #letThrough(cell: string, i: number): void {
    if (!isOpen(this.#column) && !this.#options.allowsUnknown) {
      const advice = 'To have it answered all the same, add "allow_unknown": true to the request';
      throw this.#refusal(i, cell, `${expectedCategory(shownCategories(this.#column, this.#options.spec))}. ${advice}`);
    }
    const shown = cell.slice(0, MAX_SHOWN_LENGTH);
    this.unknown ??= new Map();
    if (this.unknown.get(shown)?.push(i) === undefined) this.unknown.set(shown, [i]);
  }

  #refusal(i: number, cell: string, why: string): BadInputError {
    const found = cell === '' ? 'no value' : JSON.stringify(cell.slice(0, MAX_SHOWN_LENGTH));
    const where = this.#column.name === undefined ? `in column ${this.name}` : `for "${this.name}"`;
    return new BadInputError(`Instance ${i} has ${found} ${where}, ${why}.`);
  }
}

/** Ends a sentence about an unknown value. @param shown the categories, if they may be named */
export const expectedCategory = (shown: readonly string[] | undefined): string =>
  shown === undefined ? 'which is no category that the model knows' : `which must be one of ${listedInFull(shown)}`;
