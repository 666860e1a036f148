import type { Factors } from '../../lib/base/index.ts';
import { exactVotingSet, type VotingSet } from '../trust/index.ts';
import type { Agreement, Seat } from './agreement.ts';

/** One, two or three seats can share a multiple of this equally. */
const WEIGHT_UNIT = 6;
/** The largest denominator that `versions.quorum` allows. */
const DENOMINATOR = 999;

export interface AgreedSeat extends Seat {
  readonly owner: string;
  /** `<owner>.<index>`. */
  readonly name: string;
  /** Its weight in the voting set. */
  readonly weight: number;
  /** That of its owner, in percent. Absent: 100. */
  readonly factor?: number;
}

/** The seats of all owners. */
export const seatsOf = ({ owners }: Pick<Agreement, 'owners'>): AgreedSeat[] =>
  owners.flatMap(({ owner, weight, factor, seats }) =>
    seats.map((seat, index) => ({
      ...seat,
      owner,
      name: `${owner}.${index}`,
      weight: (weight * WEIGHT_UNIT) / seats.length,
      ...(factor === undefined ? {} : { factor }),
    })),
  );

/** The seats as a voting set. Their weights are not capped, as `votingSetOf` would do: the quorum allows for the largest owner. */
export function votingSetOfAgreement(agreement: Pick<Agreement, 'owners'>): VotingSet {
  const set = exactVotingSet(seatsOf(agreement));
  if (set === undefined) throw new RangeError('an agreement without seats has no voting set');
  return set;
}

/** The factors of the seats. */
export const factorsOfAgreement = (agreement: Pick<Agreement, 'owners'>): Factors =>
  new Map(seatsOf(agreement).flatMap(({ stakeKey, factor }) => (factor === undefined ? [] : [[stakeKey, factor]])));

/**
 * The share of the weight that certifies a version, or replaces the agreement: the smallest n/999 above (1 + w) / 2, where w is the share
 * of the largest owner, and at least 1/3. Two such quorums have more than w in common, and so an owner besides any one that lies.
 * An owner that is left alone has the quorum of an ordinary network.
 */
export function quorumOf({ owners }: { readonly owners: readonly { readonly weight: number }[] }): string {
  if (owners.length === 1) return '2/3';
  const total = owners.reduce((sum, { weight }) => sum + weight, 0);
  const thriceLargest = Math.max(total, ...owners.map(({ weight }) => 3 * weight));
  return `${Math.floor((DENOMINATOR * (3 * total + thriceLargest)) / (6 * total)) + 1}/${DENOMINATOR}`;
}
