/** Integers up to this one are exact in float32. */
const EXACT = 2 ** 24;
/** Maximum ratio of a column's magnitude to its range. Beyond it, float32 would make different numbers equal. */
const MAX_RATIO = { beyondExact: 16, else: 65_536 } as const;

/**
 * Whether an offset must be subtracted from the numbers of a column before they are rounded to float32, because they are large compared
 * to their range, like timestamps.
 * @param min minimum of the column
 * @param max maximum of the column
 */
export function needsOrigin(min: number, max: number): boolean {
  const largest = Math.max(Math.abs(min), Math.abs(max));
  const range = max - min;
  return range > 0 && largest > range * (largest > EXACT ? MAX_RATIO.beyondExact : MAX_RATIO.else);
}

/** The offset to subtract: the middle of the range. */
export const originOf = (min: number, max: number): number => {
  const middle = (min + max) / 2;
  return max - min > 1 ? Math.round(middle) : middle;
};
