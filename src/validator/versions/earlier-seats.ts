/** Checks the certificates of earlier agreements. Pure. See ADR 137. */
import { FULL_FACTOR } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { type Certificate, type VotingSet, verifyInSet } from '../../network/trust/index.ts';

/**
 * Whether the seats of an earlier agreement have certified a version that may follow the newest one here. Seats that were replaced before
 * that one was certified have no say any more.
 * @param setOf undefined while a voting set is being searched
 */
export function isOfEarlierSeats(
  certificate: Certificate,
  latest: Certificate | undefined,
  { earlierVoting = [], voting = [], certified, spec }: CharterModel,
  setOf: (digest: string) => VotingSet | undefined,
): boolean {
  if (certificate.v !== 2 || certificate.age <= (latest?.age ?? 0) || certificate.age < (certified?.age ?? 0))
    return false;
  const known = latest?.v === 2 ? latest.set : undefined;
  if (voting.some(({ set }) => set === known)) return false;
  const oldest = earlierVoting.findLastIndex(({ set }) => set === known);
  return earlierVoting.slice(0, oldest < 0 ? undefined : oldest + 1).some(({ set: digest, quorum, factors = [] }) => {
    const set = digest === certificate.set ? setOf(digest) : undefined;
    const byKey = new Map(set?.voters.map(({ stakeKey }, at) => [stakeKey, factors[at] ?? FULL_FACTOR]));
    return verifyInSet(certificate, set, { ...spec.versions, quorum }, { factors: [byKey] }).ok;
  });
}
