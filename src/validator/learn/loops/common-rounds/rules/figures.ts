/** Combines the validation losses of the members. Pure. */

import { MAX_LOSS } from '../../../../../api/index.ts';
import { betterThan } from '../../../measuring/better-loss.ts';
import { asEquals, meanOf, medianOf, type Weighed } from './shares.ts';
import { type RunRules, withinLimits } from './state.ts';

/** Two members are no majority against each other. */
export const MIN_FOR_MAJORITY = 3;
/** The largest difference of losses counts at most this many times the next one. */
const MAX_LEAD = 2;
/** The same for the largest loss. Honest sites differ more in their losses than in their progress. */
const MAX_LOSS_LEAD = 10;

/** The losses on the validation rows of one member. */
export interface Losses {
  readonly result: number;
  /** Of the other weights in a contest, and otherwise of the best weights. */
  readonly rival: number;
  /** The factor for the logits of the result that suits these rows. See calibration.ts. */
  readonly scale?: number;
}

export interface Figures extends Losses, Weighed {
  readonly name: string;
}

/** A member that can measure neither of the two weights says nothing about them. */
export const isMeasured = ({ result, rival }: Losses): boolean => result < MAX_LOSS || rival < MAX_LOSS;

const gainOf = ({ result, rival }: Losses): number => rival - result;

/** The mean by shares, in which the largest value counts at most `lead` times the next one. */
export function boundedMean(figures: readonly Figures[], value: (one: Figures) => number, lead: number): number {
  const sizes = figures.map((one) => Math.abs(value(one))).sort((a, b) => b - a);
  const bound = figures.length < MIN_FOR_MAJORITY ? Number.POSITIVE_INFINITY : lead * (sizes[1] ?? 0);
  return meanOf(figures, (one) => Math.max(-bound, Math.min(bound, value(one))));
}

/** The loss of the result on the rows of all. One member alone cannot make it negative. */
export function commonLoss(figures: readonly Figures[]): number {
  const isLone = figures.length >= MIN_FOR_MAJORITY && figures.filter(({ result }) => result < 0).length === 1;
  return withinLimits(boundedMean(figures, ({ result }) => (isLone ? Math.max(0, result) : result), MAX_LOSS_LEAD));
}

/** Leaves out a member that contradicts all others. It could otherwise keep the first weights the best, or a run from ending. */
function withoutLoner(figures: readonly Figures[]): readonly Figures[] {
  const sides = [figures.filter((one) => gainOf(one) > 0), figures.filter((one) => gainOf(one) <= 0)];
  return sides.find(({ length }) => length > 1 && length === figures.length - 1) ?? figures;
}

/** Whether the result beats the best weights on the rows of all. A false figure counts no more than twice the clearest true one. */
export function isBetter(
  all: readonly Figures[],
  { minDelta, distrusted }: Pick<RunRules, 'minDelta' | 'distrusted'>,
): boolean {
  const figures = distrusted > 0 ? withoutLoner(all) : all;
  const usual = medianOf(distrusted > 0 ? asEquals(figures) : figures, ({ rival }) => rival);
  return boundedMean(figures, gainOf, MAX_LEAD) > usual - betterThan(usual, minDelta);
}
