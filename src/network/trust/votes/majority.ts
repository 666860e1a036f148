import { type Factors, FULL_FACTOR } from '../../../lib/base/index.ts';
import type { VotingMember } from './quorum.ts';

// The second condition of a certificate: more than half of stake times factor. It only removes certificates that the quorum of the
// stake would allow, so no factors can lead to two certificates for one height.

/** A voter with its factor in percent. Default: the full one. */
export interface RatedVoter {
  readonly weight: number;
  readonly factor?: number | undefined;
}

/** Sum of weight times factor, in percent. */
export const ratedWeightOf = (voters: readonly RatedVoter[]): bigint =>
  voters.reduce((sum, { weight, factor = FULL_FACTOR }) => sum + BigInt(weight) * BigInt(factor), 0n);

/** Whether some voters have more than half of the weight times factor of all. */
export const isMajority = (some: readonly RatedVoter[], all: readonly RatedVoter[]): boolean =>
  2n * ratedWeightOf(some) > ratedWeightOf(all);

/**
 * Whether signers have the majority by one of the tables of factors that count for their height.
 * @param factors none: the quorum of the stake is enough
 */
export function hasMajority(
  signers: ReadonlySet<string>,
  voters: readonly VotingMember[],
  factors: readonly Factors[],
): boolean {
  const isEnough = (table: Factors): boolean => {
    const all = voters.map(({ stakeKey, weight }) => ({ stakeKey, weight, factor: table.get(stakeKey) }));
    return isMajority(
      all.filter(({ stakeKey }) => signers.has(stakeKey)),
      all,
    );
  };
  return factors.length === 0 || factors.some(isEnough);
}
