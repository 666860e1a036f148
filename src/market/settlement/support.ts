/**
 * Decides for how many training steps a key is paid in one period, from what the key and its auditors report. Any of them may lie, so
 * every report counts by the weight of its sender. We assume that liars have less than a third of the weight. A number that more than a
 * third reports is then backed by somebody honest.
 *
 * Each auditor recomputes a random sample of the key's steps. Its *balance* is the number of steps that the key has claimed, less twice
 * the number that the auditor estimates to be false.
 *
 * An example, which test/unit/market/settlement/support.test.ts runs. A key and its six auditors each have weight 1, so it takes three
 * of the seven to have more than a third. The key claims 1,000 steps. Two auditors find no fault, so their balance is 1,000. Three estimate
 * that 20 steps are false, so theirs is 960. The sixth lies, and reports 0.
 *
 * 1. Find the highest number that more than a third supports. The key and two auditors say 1,000, so 1,000 steps are supported.
 * 2. Lower that to the median balance of the auditors that have seen the whole period. All six have, and their median is 960.
 * 3. Deduct something for each auditor whose balance is lower still, since it may be the only one that has caught a cheat. Its balance
 *    counts as at most an eighth lower, so the liar's 0 counts as 840. It has a sixth of the auditors' weight, so we deduct a sixth of the
 *    difference of 120.
 *
 * The key is credited with 940 steps. The lie has cost it 20.
 */
import { balanceOf, creditOf, type Tally } from '../../network/audit/index.ts';
import { median } from '../../network/trust/index.ts';

/**
 * Limits the deduction in step 3. A *stride* is the number of claimed steps that one audited sample stands for, and `creditOf` lets a low
 * balance count as up to four strides below the starting figure. A short period has few samples, so four strides could be all of its work.
 * We therefore cap a stride at 1/32 of the starting figure, which makes four strides an eighth.
 */
export const STRIDES_IN_A_PERIOD = 32;

/** A number that somebody reports, and the weight with which that report counts. */
export interface Figure {
  readonly value: number;
  readonly weight: number;
}

/** What is reported about the steps of one key in one period. Each voter sends its reports for a period as one *sheet*. */
export interface Testimony {
  /** The findings of those of its auditors that have sent a sheet. */
  readonly tallies: readonly (Tally & { readonly weight: number })[];
  /** The steps that the key says it took, with the weight of its owner. */
  readonly own: Figure;
  /** The weight of its owner and of all its auditors, including those that have sent no sheet. */
  readonly total: number;
}

/**
 * The highest value such that more than a third of the `total` weight reports that value or more. Of 10, 8, 6 and 4 with equal weights,
 * it is 8. Undefined if all figures together have no more than a third.
 */
export function reachedByThird(figures: readonly Figure[], total: number): number | undefined {
  let sum = 0;
  for (const { value, weight } of figures.toSorted((a, b) => b.value - a.value)) {
    sum += weight;
    if (3 * sum > total) return value;
  }
  return undefined;
}

/**
 * The most that these figures allow. Normally that is their weighted median. But if many sheets are missing, a few liars could set the
 * median. So the result is never below the lowest value such that a third of the `total` weight reports that value or less.
 * Undefined if all figures together have less than a third.
 */
function ceilingOf(figures: readonly Figure[], total: number): number | undefined {
  let sum = 0;
  for (const { value, weight } of figures.toSorted((a, b) => a.value - b.value)) {
    sum += weight;
    if (3 * sum >= total) return Math.max(value, median(figures));
  }
  return undefined;
}

/**
 * Combines the figures of auditors without asking the key itself. If they have less than a third of the weight, all of them could be
 * liars who want to lower its pay, so the highest figure counts.
 */
export const figureOf = (figures: readonly Figure[], total: number): number =>
  ceilingOf(figures, total) ?? Math.max(0, ...figures.map(({ value }) => value));

const balancesOf = (tallies: Testimony['tallies']): readonly Figure[] =>
  tallies.map((tally) => ({ value: Math.max(0, balanceOf(tally)), weight: tally.weight }));

/**
 * Step 1: the highest number of steps that more than a third of the weight supports. The key's own claim counts towards that third.
 * Only the auditors decide if its owner has more than a third, and so could support any claim alone, or if too few have sent a sheet.
 */
export function supportedSteps({ tallies, own, total }: Testimony): number {
  const balances = balancesOf(tallies);
  const supported = 3 * own.weight > total ? undefined : reachedByThird([own, ...balances], total);
  return supported ?? figureOf(balances, total);
}

/**
 * The steps that a key is credited with: the supported steps, lowered by steps 2 and 3.
 *
 * Support alone is not enough. A cheat would be paid according to those auditors whose samples happened to miss its false steps. And a
 * key could show its work to a third of the auditors in one period, and the same work to another third in the next.
 * @param attentive the tallies of the auditors that have seen the whole period. Only they can overrule in step 2. An honest auditor that
 * was away also reports too few steps, and together with the liars it could reach a third
 */
export function creditedSteps(testimony: Testimony, attentive: Testimony['tallies']): number {
  const supported = supportedSteps(testimony);
  const start = Math.min(supported, ceilingOf(balancesOf(attentive), testimony.total) ?? supported);
  const limited = testimony.tallies.map((tally) => ({
    ...tally,
    // An auditor that was away is treated as if it had seen all steps, so that only the faults that it found lower the credit.
    ...(!attentive.includes(tally) && { claimed: Math.max(tally.claimed, start), audited: Math.max(tally.audited, 1) }),
    stride: Math.min(tally.stride ?? 0, start / STRIDES_IN_A_PERIOD),
  }));
  return creditOf(limited, start).credited;
}
