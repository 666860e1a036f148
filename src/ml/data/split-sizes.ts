/** How many rows are held out if the spec does not say. Stored splits depend on these numbers, so they never change. Pure. */
import { REFERENCE_ROWS } from './split.ts';
import { defaultValidationRows, MAX_DEFAULT_VALIDATION_ROWS } from './validation-rows.ts';

const TEST_SHARE = 1 / 5;
/** Fewer rows would choose the best version, and judge the models of others, by chance. */
const MIN_VALIDATION_ROWS = 50;

interface Sizes {
  readonly testRows: number;
  readonly validationRows: number;
}

/** The validation rows among so many rows that are not test rows: a tenth, or up to a fifth if that is few. */
export const validationRowsAmong = (rows: number): number =>
  Math.max(1, defaultValidationRows(rows), Math.min(MIN_VALIDATION_ROWS, Math.floor(rows * TEST_SHARE)));

/** For a table that is trained on. @param most the limit of the test rows @param written their number, if the spec has one */
export function trainedSizesOf(rows: number, most: number, written?: number): Sizes {
  const testRows = written ?? Math.min(most, Math.ceil(rows * TEST_SHARE));
  return { testRows, validationRows: validationRowsAmong(rows - testRows) };
}

/** For `data.source`. With partition `own` nobody trains on it, so half are test rows, and only the reference rows are not held out. */
export function sharedSizesOf(rows: number, partition: string, most: number, written?: number): Sizes {
  if (partition !== 'own') return trainedSizesOf(rows, most, written);
  const testRows = written ?? Math.min(most, Math.ceil(rows / 2));
  const left = rows - testRows;
  const spare = Math.max(left - REFERENCE_ROWS, Math.floor(left / 2));
  return { testRows, validationRows: Math.min(MAX_DEFAULT_VALIDATION_ROWS, spare) };
}
