import { median } from '../trust/reputation/reputation.ts';

/** The work of one validator on one model over the last day, in steps, as one auditor has seen it. */
export interface Tally {
  readonly claimed: number;
  /** Steps that were drawn, whatever the outcome. */
  readonly audited: number;
  /** Those of them that were wrong, worthless, or not shown. */
  readonly failed: number;
  /**
   * Estimate of the claimed steps that would fail. Draws have different probabilities, so each failure counts for the steps that it stands for.
   * Default: `claimed * failed / audited`.
   */
  readonly doubted?: number;
  /** The most claimed steps that one draw stands for. Default: 0. */
  readonly stride?: number;
}

/** The tally of an auditor that has seen no commitment. */
export const NO_TALLY: Tally = { claimed: 0, audited: 0, failed: 0 };

/** The work of one validator on one model, in steps, as all its auditors have seen it. */
export interface Credit {
  readonly claimed: number;
  readonly audited: number;
  readonly failed: number;
  readonly credited: number;
}

/** A step that was not computed costs this many. */
const PENALTY = 2;
/** An auditor can lower the credit by this many failed draws more than the median has seen. */
const BELIEVED_FAILURES = 2;

type Weighted = Tally & { readonly weight: number };

/** What one auditor would credit. It is negative if more than half of the work is in doubt. */
export function balanceOf({ claimed, audited, failed, doubted }: Tally): number {
  if (audited === 0) return 0;
  return claimed - PENALTY * (doubted ?? (claimed * failed) / audited);
}

/**
 * Combines the tallies of a validator's auditors. Pass whole tallies, with the stake of each auditor as `weight`, and `NO_TALLY` for an auditor
 * that reports none: work that was shown only to friends must not count. In a large fleet, only raters are auditors; see `isRater`.
 *
 * The credit is at most the median of the balances, so a minority cannot raise it. The median alone would overlook a cheater whom most auditors
 * have not caught yet. So lower balances count too, but only by a few draws: a minority that lies can take away little, and less with more work.
 * `audited` and `failed` are sums, in which no auditor counts for more than the median of `claimed`.
 * @param start a figure to use in place of the median of the balances
 */
export function creditOf(tallies: readonly Weighted[], start?: number): Credit {
  const counted = tallies.filter(({ weight }) => weight > 0);
  const sum = (of: (tally: Weighted) => number): number => counted.reduce((total, tally) => total + of(tally), 0);
  const claimed = medianOf(counted, (tally) => tally.claimed);
  const highest = start ?? medianOf(counted, balanceOf);
  const lowest = highest - PENALTY * BELIEVED_FAILURES * medianOf(counted, ({ stride = 0 }) => stride);
  const stake = sum(({ weight }) => weight);
  const shortfall = sum((tally) => (tally.weight / stake) * (highest - clamp(balanceOf(tally), lowest, highest)));
  return {
    claimed: Math.round(claimed),
    audited: Math.round(sum(({ audited }) => Math.min(audited, claimed))),
    failed: Math.round(sum(({ audited, failed }) => Math.min(failed, audited, claimed))),
    credited: Math.round(clamp(highest - shortfall, 0, start ?? claimed)),
  };
}

const clamp = (value: number, least: number, most: number): number => Math.min(most, Math.max(least, value));

const medianOf = (tallies: readonly Weighted[], of: (tally: Tally) => number): number =>
  tallies.length === 0 ? 0 : median(tallies.map((tally) => ({ value: of(tally), weight: tally.weight })));
