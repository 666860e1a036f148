/** Scales, ticks and paths of line charts, for the page and for `murmur plot`. Pure. */

/** Maps a value to a pixel. */
export type Scale = (value: number) => number;
type Interval = readonly [from: number, to: number];

export const linearScale =
  ([from, to]: Interval, [start, end]: Interval): Scale =>
  (value) =>
    start + ((value - from) / (to - from)) * (end - start);

/** A coordinate for SVG, rounded to a tenth of a pixel. */
export const px = (value: number): string => String(Math.round(value * 10) / 10);

/** The SVG path data of a line through these points. */
export const linePath = (points: readonly (readonly [x: number, y: number])[], x: Scale, y: Scale): string =>
  points.map((point, index) => `${index === 0 ? 'M' : 'L'}${px(x(point[0]))} ${px(y(point[1]))}`).join('');

/** Rounds the upper end of an axis up to `digits` significant digits. The result is never 0. */
export function roundUp(value: number, digits: number): number {
  const positive = Math.max(value, 1e-6);
  const unit = 10 ** (Math.floor(Math.log10(positive)) - digits + 1);
  return Math.ceil(positive / unit) * unit;
}

const DAY_MS = 86_400_000;
const TIME_STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1000),
  ...[1, 2, 5, 10, 15, 30].map((minutes) => minutes * 60_000),
  ...[1, 2, 4, 8, 12].map((hours) => hours * 3_600_000),
];

/** Ticks at round times from 0 to `spanMs`, with at most `maxSteps` intervals. */
export function timeTicks(spanMs: number, maxSteps: number): readonly number[] {
  const step = TIME_STEPS_MS.find((ms) => spanMs / ms <= maxSteps) ?? DAY_MS * Math.ceil(spanMs / maxSteps / DAY_MS);
  return Array.from({ length: Math.floor(spanMs / step) + 1 }, (_, index) => index * step);
}
