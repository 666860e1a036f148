import { balanceOf, creditOf, type Tally } from '../../network/audit/index.ts';
import { median } from '../../network/trust/index.ts';

/** How the figures of many voters become one, which less than a third of the weight can neither raise nor lower much. */

/** `creditOf` believes a minority four strides, which can be all the work of a short period. With this limit it is an eighth. */
export const STRIDES_IN_A_PERIOD = 32;

export interface Figure {
  readonly value: number;
  readonly weight: number;
}

/** What the sheets say about the steps of one key in one period. */
export interface Testimony {
  /** Of its auditors that have sent a sheet. */
  readonly tallies: readonly (Tally & { readonly weight: number })[];
  /** The steps that it says it took, and the weight of its owner. */
  readonly own: Figure;
  /** The weight of its owner and of all its auditors, with or without a sheet. */
  readonly total: number;
}

/** The highest value that more than a third of `total` reaches; undefined if the figures have less weight. */
export function reachedByThird(figures: readonly Figure[], total: number): number | undefined {
  let sum = 0;
  for (const { value, weight } of figures.toSorted((a, b) => b.value - a.value)) {
    sum += weight;
    if (3 * sum > total) return value;
  }
  return undefined;
}

/** The median, or more if less than a third of `total` says so little. Undefined if the figures have less weight. */
function ceilingOf(figures: readonly Figure[], total: number): number | undefined {
  let sum = 0;
  for (const { value, weight } of figures.toSorted((a, b) => a.value - b.value)) {
    sum += weight;
    if (3 * sum >= total) return Math.max(value, median(figures));
  }
  return undefined;
}

/** What auditors say without the word of the key itself. */
export const figureOf = (figures: readonly Figure[], total: number): number =>
  ceilingOf(figures, total) ?? Math.max(0, ...figures.map(({ value }) => value));

const balancesOf = (tallies: Testimony['tallies']): readonly Figure[] =>
  tallies.map((tally) => ({ value: Math.max(0, balanceOf(tally)), weight: tally.weight }));

/** The most steps that over a third supports, the key included. An owner with over a third does not vouch for itself. */
export function supportedSteps({ tallies, own, total }: Testimony): number {
  const balances = balancesOf(tallies);
  const supported = 3 * own.weight > total ? undefined : reachedByThird([own, ...balances], total);
  return supported ?? figureOf(balances, total);
}

/**
 * The supported steps alone would let a key choose its luckiest auditors, or show the same work to others in the next period. So a third
 * can overrule them, and fewer can take up to an eighth.
 * @param attentive the tallies of the auditors that have seen the whole period. One that was away must not add its weight to a liar's
 */
export function creditedSteps(testimony: Testimony, attentive: Testimony['tallies']): number {
  const supported = supportedSteps(testimony);
  const start = Math.min(supported, ceilingOf(balancesOf(attentive), testimony.total) ?? supported);
  const limited = testimony.tallies.map((tally) => ({
    ...tally,
    // What the others have missed says nothing about the key. Their doubts do.
    ...(!attentive.includes(tally) && { claimed: Math.max(tally.claimed, start), audited: Math.max(tally.audited, 1) }),
    stride: Math.min(tally.stride ?? 0, start / STRIDES_IN_A_PERIOD),
  }));
  return creditOf(limited, start).credited;
}
