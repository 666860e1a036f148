/** How validators arrive at the same split, and what they conclude when it changes; see docs/adr/0038. Pure. */
import { type HeldOutHistory, hasSameRanks, type Leak, type SplitRecord } from '../../../../api/index.ts';
import type { SplitBasis, SplitSummary } from '../../../../ml/data/index.ts';

/** A voter, and the split that it has trained with. */
export interface SplitVoter {
  readonly weight: number;
  readonly split: SplitRecord | undefined;
}

export interface FleetSplits {
  /** Whether all validators, also those of other owners, can split by content. */
  readonly knowSplits: boolean;
  /** That of the newest certified version. */
  readonly certified: SplitRecord | undefined;
  /** Whether an earlier release has trained the weights, and the data are not known to have changed since. */
  readonly isInherited: boolean;
  readonly voters: readonly SplitVoter[];
}

/**
 * The split to continue: that of the newest certified version, unless voters with a third of the stake have since trained on more rows.
 * Those could block every certificate anyway, and fewer must not be able to shrink the held-out rows.
 */
export function basisOf({ knowSplits, certified, isInherited, voters }: FleetSplits): SplitBasis {
  if (!knowSplits) return 'position';
  const stakeOf = (some: readonly SplitVoter[]): number => some.reduce((sum, { weight }) => sum + weight, 0);
  const isBacked = (record: SplitRecord): boolean =>
    3 * stakeOf(voters.filter(({ split }) => split !== undefined && isWithin(split, record))) >= stakeOf(voters);
  const backed = voters
    .flatMap(({ split }) => split ?? [])
    .filter((split) => (certified ? isWithin(split, certified) : !isInherited || split.position !== undefined))
    .sort((a, b) => a.limit - b.limit || a.seed - b.seed || a.resets - b.resets)
    .find(isBacked);
  return backed ?? certified ?? (isInherited ? 'position' : 'none');
}

/** Whether all rows that a split can hold out were kept from training by an earlier one. */
export const isWithin = (split: SplitRecord, earlier: SplitRecord): boolean =>
  split.limit <= earlier.limit && hasSameRanks(split, earlier);

/** Whether a basis is known to give this split, so that the data need not be read again. */
export function leadsTo(basis: SplitBasis, { record, neededLimit, isInitial, isByPosition }: SplitSummary): boolean {
  if (basis === 'none') return isInitial;
  if (basis === 'position') return isByPosition;
  return hasSameRanks(basis, record) && Math.min(basis.limit, neededLimit) === record.limit;
}

/** Why two records give rows different ranks. */
function causeOfChange(before: SplitRecord, now: SplitRecord): Leak {
  if (before.by !== now.by || before.columns === now.columns) return 'SplitChanged';
  if (now.by === undefined) return 'ColumnsChanged';
  return now.by === 'given' ? 'TestFileChanged' : 'SplitChanged';
}

/** Why weights with this history may have seen the held-out rows of a split, whatever its limit is. */
export function leaksAfter(history: HeldOutHistory | undefined, { record, rows }: SplitSummary): readonly Leak[] {
  if (history === undefined) return [];
  const { split, leak, compared = rows } = history;
  const leaks: Leak[] = leak === undefined ? [] : [leak];
  if (!hasSameRanks(split, record)) leaks.push(causeOfChange(split, record));
  if (compared !== rows) leaks.push('OtherRows');
  return leaks;
}
