/** Describes what is wrong with a row of a table, and how to fix it. Pure. */
import { expectedValue } from '../features.ts';
import { mapAdvice } from '../mapping/advice.ts';
import type { Problem } from '../problems.ts';
import { type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import { nameOfColumn } from './column-names.ts';
import { quotedCell } from './control-characters.ts';
import type { Layout } from './layout.ts';
import { totalWordIn } from './total-rows.ts';
import { mayBeCategory } from './values.ts';

/** A cell of a file. */
export interface CellPlace {
  readonly file: SafeText;
  readonly layout: Layout;
  readonly record: TableRecord;
  /** Index of the column in the file. */
  readonly at: number;
}

function statement({ file, layout, record, at }: CellPlace, expected: SafeText): SafeText {
  const cell = record.cells[at] ?? '';
  const called = nameOfColumn(layout, at);
  const name = called === String(at + 1) ? '' : safe` (${called})`;
  const shown = cell === '' ? 'an empty cell' : quotedCell(cell);
  return safe`Row ${record.row} of ${file} has ${shown} in column ${at + 1}${name}, which must be ${expected}.`;
}

/** @param isText whether the column has categories or classes, of which the cell could be one */
export function missingCell(
  place: CellPlace,
  expected: SafeText,
  missing: NonNullable<Problem['missing']>,
  isText: boolean,
): Problem {
  const cell = place.record.cells[place.at] ?? '';
  const kept = isText && mayBeCategory(cell) ? safe` ${keepAdvice(cell)}` : '';
  return {
    message: safe`${statement(place, expected)} Fix or remove the row, or set data.missing to ${missing}.${kept}`,
    missing,
  };
}

/** How to keep a text such as NA, which can also mean North America. */
export const keepAdvice = (cell: string): SafeText =>
  safe`If ${quotedCell(cell)} is a value, set data.missingValues to a list without it, such as [].`;

/** @param isInferred whether the kind of the column comes from this table, not from the model's */
export function invalidCell(place: CellPlace, column: SourceColumn, isInferred: boolean): Problem {
  const { layout, record, at } = place;
  const start = safe`${statement(place, expectedValue(column))} Fix or remove the row`;
  if (column.kind === 'number' && /^[+-]?\d[\d.,]*$/.test(record.cells[at] ?? '')) {
    return { message: safe`${start}, or set data.dialect.decimal to the decimal mark of the file.` };
  }
  const categories = isInferred
    ? safe` If the column has categories, add "${nameOfColumn(layout, at)}" to data.categories.`
    : '';
  return { message: safe`${start}. If the text means a missing value, add it to data.missingValues.${categories}` };
}

/** For a cell of an owner's file that is none of the categories, or neither true nor false. */
export function withMappingAdvice(problem: Problem, { layout, record, at }: CellPlace, column: SourceColumn): Problem {
  const [name, known] = [layout.names?.[at], column.kind === 'boolean' ? ['false', 'true'] : column.categories];
  if (!name || known === undefined) return problem;
  return { ...problem, message: safe`${problem.message} ${mapAdvice(name, [record.cells[at] ?? ''], known)}` };
}

export const wrongWidth = (file: SafeText, { width, standard }: Layout, { cells, row }: TableRecord): Problem => ({
  message: safe`Row ${row} of ${file} has ${cells.length} columns, but ${standard} has ${width}. Fix or remove the row.`,
});

/** A warning if the last record is the total that spreadsheets have below a table. Its label would be an outlier. */
export function totalNotes(last: TableRecord | undefined): readonly SafeText[] {
  const first = last?.cells.find((cell) => cell !== '') ?? '';
  if (totalWordIn(first) === undefined) return [];
  return [
    safe`Row ${last?.row} starts with ${quotedCell(first)}, but is used as a record. If it sums up the table, remove it.`,
  ];
}
