import type { Member } from '../../network/membership/index.ts';
import { isRater, type Report } from '../../network/overlay/index.ts';
import { aggregate, NEUTRAL, type Rating } from '../../network/trust/reputation/reputation.ts';

/** A validator that takes users of a model. */
export interface Candidate {
  readonly peerId: string;
  /** 0..1, see `reputationsOf`. */
  readonly reputation: number;
  /** Remaining row quota of this user. */
  readonly rowsFree: number;
  /** Rows of this user that it already has. */
  readonly rowsHeld: number;
}

/** Reputations that differ by less count as equal. Free capacity decides then, or all users would choose the same few. */
const STEP = 0.05;

/**
 * Validators in the order in which a user sends to them: those that have its rows already, then by reputation, then by free capacity.
 * @param rows whether rows are to be sent: validators without capacity are left out then
 */
export function rankValidators<T extends Candidate>(candidates: readonly T[], rows: boolean): readonly T[] {
  const step = ({ reputation }: Candidate): number => Math.round(reputation / STEP);
  return candidates
    .filter(({ rowsFree, rowsHeld }) => !rows || rowsFree > 0 || rowsHeld > 0)
    .toSorted(
      (a, b) =>
        Number(b.rowsHeld > 0) - Number(a.rowsHeld > 0) ||
        step(b) - step(a) ||
        b.rowsFree - a.rowsFree ||
        (a.peerId < b.peerId ? -1 : 1),
    );
}

/**
 * The reputation of each validator, 0..1, by what the others report of it; computed as for the status of a ValidatorNode. What a
 * validator reports of itself does not count.
 * @param reports the newest of each validator, by peer id
 * @param validators of the charter: with them, ratings count by stake, and in a large network only those of neighbours
 */
export function reputationsOf(
  reports: ReadonlyMap<string, Report>,
  validators: readonly Pick<Member, 'peerId' | 'weight'>[] = [],
): ReadonlyMap<string, number> {
  const weights = new Map(validators.map(({ peerId, weight }) => [peerId, weight]));
  const judged = new Map<string, Rating[]>();
  for (const [from, { reputation }] of reports) {
    for (const one of reputation) {
      const { peerId } = one;
      if (peerId === from || !isRater(from, peerId, weights.size)) continue;
      judged.set(peerId, [...(judged.get(peerId) ?? []), { ...one, weight: weights.get(from) ?? 1 }]);
    }
  }
  return new Map([...judged].map(([peer, ratings]) => [peer, aggregate(ratings).score]));
}

/** The reputation of a validator that nobody has rated yet. */
export const neutralReputation = NEUTRAL;
