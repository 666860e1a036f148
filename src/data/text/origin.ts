/** Whole numbers up to this one are exact in float32. */
const EXACT = 2 ** 24;
/** How many times larger than their range numbers may be. Beyond that, float32 would make different numbers equal. */
const MAX_TIMES = { beyondExact: 16, else: 65_536 } as const;

/**
 * Whether an offset must be subtracted from the numbers of a column before they are rounded to float32, because they are large compared
 * to their range, like timestamps.
 * @param least smallest number of the column
 * @param most largest number of the column
 */
export function needsOrigin(least: number, most: number): boolean {
  const largest = Math.max(Math.abs(least), Math.abs(most));
  const range = most - least;
  return range > 0 && largest > range * (largest > EXACT ? MAX_TIMES.beyondExact : MAX_TIMES.else);
}

/** The offset to subtract: the middle of the range. */
export const originOf = (least: number, most: number): number => {
  const middle = (least + most) / 2;
  return most - least > 1 ? Math.round(middle) : middle;
};
