/** Decides whose turn to propose a version is cut short. Pure. See ADR 109. */
import type { Member } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { isMajority, isQuorum, type QuorumRules, weightOf } from '../../network/trust/index.ts';

export interface Presence {
  readonly self: string;
  /** With the weights that count in certificates. */
  readonly voters: readonly Pick<Member, 'peerId' | 'weight' | 'factor'>[];
  readonly rules: QuorumRules;
  /** The last report of another voter, unless it is stale. */
  readonly reportOf: (peer: string) => Pick<Report, 'models' | 'shortensTurns'> | undefined;
}

/**
 * The voters that have nothing to propose for a model, since they are silent or have not begun to train it.
 *
 * There are none unless the others that shorten turns can certify a version by themselves. Otherwise one that comes back during its turn
 * could get the votes of those that have waited, and neither proposal would have a quorum.
 */
export function absentProposers(uid: string, { self, voters, rules, reportOf }: Presence): ReadonlySet<string> {
  const isAbsent = (peer: string): boolean => {
    const model = reportOf(peer)?.models.find((one) => one.uid === uid);
    return model === undefined || model.age === 0 || model.loading !== undefined;
  };
  const absent = new Set(voters.flatMap(({ peerId }) => (peerId !== self && isAbsent(peerId) ? [peerId] : [])));
  const going = voters.filter(
    ({ peerId }) => peerId === self || (!absent.has(peerId) && reportOf(peerId)?.shortensTurns),
  );
  return canCertify(going, voters, rules) ? absent : new Set();
}

/** Whether the votes of some voters make a certificate. */
export const canCertify = (some: Presence['voters'], all: Presence['voters'], rules: QuorumRules): boolean =>
  isQuorum({ weight: weightOf(some), voters: some.length }, weightOf(all), rules) && isMajority(some, all);
