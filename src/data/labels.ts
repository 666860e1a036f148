import { DataError } from './errors.ts';

/** Labels are whole numbers 0 .. classes-1. */
export interface Labelling {
  readonly classes: number;
}

/**
 * Checks a label.
 * @param where what has the label, as the start of the error message: "Row 3 of train.csv"
 * @throws DataError if it is not a class number
 */
export function labelOf(value: number, where: string, { classes }: Labelling): number {
  if (Number.isInteger(value) && value >= 0 && value < classes) return value;
  throw new DataError(
    'LabelOutOfRange',
    `${where} has label ${value}, but with data.classes ${classes}, labels must be whole numbers ` +
      `from 0 to ${classes - 1}. Fix the row or data.classes.`,
  );
}
