/** Temperature scaling of the best weights, with one factor for all members. Pure. See ADR 65. */
import { boundedMean, type Figures } from './figures.ts';
import { asEquals, medianOf } from './shares.ts';
import type { State } from './state.ts';

/** Factors are multiples of this. A finer one would not lower the loss, and would tell more about rows. */
const STEP = 1 / 64;
export const MAX_SCALE = 2;
/** The factor that is furthest from the median counts at most this many times as far as the next one. */
const MAX_LEAD = 2;

/** Multiplies the last layer of stored weights. @returns the digest */
export type ScaleLast = (digest: string, factor: number) => Promise<string>;

/** It is positive, so it changes no predicted class. */
export const roundScale = (scale: number): number => Math.min(MAX_SCALE, STEP * Math.max(1, Math.round(scale / STEP)));

/** For a secure sum: see masked/dither.ts. @param unit a secret number from 0 to 1 */
export const ditheredScale = (scale: number, unit: number): number => scale + STEP * (unit - 0.5);

/** The mean by shares, which one of three or more cannot move beyond twice the spread of the others. Undefined unless most have told one. */
export function commonScale(figures: readonly Figures[]): number | undefined {
  const told = figures.filter(({ scale }) => scale !== undefined);
  if (2 * told.length <= figures.length) return undefined;
  const median = medianOf(asEquals(told), ({ scale = 1 }) => scale);
  return roundScale(median + boundedMean(told, ({ scale = 1 }) => scale - median, MAX_LEAD));
}

/** If the result of `last` has just become the best, `next` keeps a calibrated copy in its place. Training goes on with the unscaled weights. */
export async function calibrated(
  last: State,
  next: State,
  figures: readonly Figures[],
  scaleLast: ScaleLast,
): Promise<State> {
  const { best, due } = next;
  const isNew = best?.digest === last.result.digest && best.digest !== last.best?.digest;
  const scale = isNew ? commonScale(figures) : undefined;
  if (best === undefined || scale === undefined) return next;
  const digest = await scaleLast(best.digest, scale);
  return { ...next, best: { ...best, digest }, ...(due?.digest === best.digest && { due: { ...due, digest } }) };
}
