/** Rounds the numbers that others get. It uses no logarithm, so that every processor gets the same ones. Pure. */

/** `value` without the digits below the first one of `unit`. */
export function roundedTo(value: number, unit: number): number {
  const step = Number(`1e${unit.toExponential().split('e')[1]}`);
  // Adding 0 turns -0 into 0.
  return Number((Math.round(value / step) * step).toPrecision(15)) + 0;
}

export const withDigits = (value: number, digits: number): number => Number(value.toPrecision(digits));
