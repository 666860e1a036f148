/** Combines the validation losses of the members. Pure. */
import { betterThan } from '../../../measuring/better-loss.ts';
import { meanOf, medianOf, type Weighed } from './shares.ts';

/** Two members are no majority against each other. */
export const MIN_FOR_MAJORITY = 3;
/** The largest difference of losses counts at most this many times the next one. */
const MAX_LEAD = 2;

/** The losses on the validation rows of one member. */
export interface Losses {
  readonly result: number;
  /** Of the plain average in a contest, and otherwise of the best weights. */
  readonly rival: number;
}

export interface Figures extends Losses, Weighed {
  readonly name: string;
}

/** Whether the result beats the best weights on the rows of all. A false figure counts no more than twice the clearest true one. */
export function isBetter(figures: readonly Figures[], minDelta: string | undefined): boolean {
  const sizes = figures.map(({ result, rival }) => Math.abs(rival - result)).sort((a, b) => b - a);
  const bound = figures.length < MIN_FOR_MAJORITY ? Number.POSITIVE_INFINITY : MAX_LEAD * (sizes[1] ?? 0);
  const gain = meanOf(figures, ({ result, rival }) => Math.max(-bound, Math.min(bound, rival - result)));
  const usual = medianOf(figures, ({ rival }) => rival);
  return gain > usual - betterThan(usual, minDelta);
}
