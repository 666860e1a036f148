/** The seats of earlier agreements, whose certificates a new or emptied validator must be able to check. Pure. See ADR 137. */
import { deepEqual, FULL_FACTOR } from '../../lib/base/index.ts';
import { type Agreement, factorsOfAgreement, quorumOf, votingSetOfAgreement } from '../../network/joint/index.ts';
import { MAX_EARLIER_VOTING } from '../../network/membership/index.ts';
import type { EarlierSeats } from '../network/part.ts';

/** The other seats that have voted on each model of an agreement, by uid. The newest come first. */
export function earlierSeatsOf(
  present: Agreement,
  earlier: readonly Agreement[],
): ReadonlyMap<string, readonly EarlierSeats[]> {
  const { digest } = votingSetOfAgreement(present);
  const others = earlier
    .toSorted((a, b) => b.number - a.number)
    .map((agreement) => ({ models: agreement.models, seats: seatsIn(agreement) }))
    .filter(({ seats }) => seats.set.digest !== digest);
  const of = (uid: string): readonly EarlierSeats[] =>
    others
      .flatMap(({ models, seats }) => (models.some((one) => one.uid === uid) ? seats : []))
      .filter(({ entry }, at, all) => all.findIndex((one) => deepEqual(one.entry, entry)) === at)
      .slice(0, MAX_EARLIER_VOTING);
  return new Map(present.models.map(({ uid }) => [uid, of(uid)]));
}

function seatsIn(agreement: Agreement): EarlierSeats {
  const [set, byKey] = [votingSetOfAgreement(agreement), factorsOfAgreement(agreement)];
  const factors = set.voters.map(({ stakeKey }) => byKey.get(stakeKey) ?? FULL_FACTOR);
  return { set, entry: { set: set.digest, quorum: quorumOf(agreement), ...(byKey.size > 0 && { factors }) } };
}
