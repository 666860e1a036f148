import type { Factors } from '../../../lib/base/index.ts';
import { type Evidence, evidenceOf } from '../reputation/evidence.ts';
import { type Certificate, certify, votesOf } from './certificate.ts';
import type { CertifierOptions, CertifyingMember, VotingRule } from './certifier-options.ts';
import type { ModelState } from './heights.ts';
import { hasMajority } from './majority.ts';
import type { QuorumRules } from './quorum.ts';
import { weightIn } from './set-certificate.ts';
import type { Vote } from './vote.ts';
import type { VotingSet } from './voting-set.ts';

/** The weight with which a vote counts. Undefined: it is kept only to detect double votes. `non-member`: the key is not known. */
export function countedWeight(
  vote: Vote,
  rule: VotingRule,
  members: readonly CertifyingMember[],
): number | undefined | 'non-member' {
  if (rule.kind === 'set' && rule.set?.indexes.has(vote.voter) === true)
    return vote.v === 2 && vote.set === rule.digest ? weightIn(rule.set, vote.voter) : undefined;
  const member = members.find(({ stakeKey }) => stakeKey === vote.voter);
  if (member === undefined) return 'non-member';
  return rule.kind === 'members' && vote.v === 1 ? member.weight : undefined;
}

/** How the votes of one height are counted. */
export interface Counting extends Pick<CertifierOptions, 'members' | 'charterSeq'> {
  readonly rules: QuorumRules;
  /** Undefined: the members vote. */
  readonly set: VotingSet | undefined;
  readonly factors: readonly Factors[];
}

/** The certificate of a version, if its votes are enough. One that lacks only the majority is noted in `state.withoutMajority`. */
export function certificateFor(
  state: ModelState,
  { age, version }: Pick<Vote, 'age' | 'version'>,
  { members, charterSeq, rules, set, factors }: Counting,
): Certificate | undefined {
  const certificate =
    set === undefined
      ? certify(state.tally.votes(age, version), members(state.model), rules, charterSeq())
      : state.tally.certifyInSet(age, version, set, rules);
  if (certificate === undefined || factors.length === 0) return certificate;
  const signers = new Set(votesOf(certificate, set).map(({ vote }) => vote.voter));
  if (hasMajority(signers, set?.voters ?? members(state.model), factors)) return certificate;
  state.withoutMajority.set(age, version);
  return undefined;
}

/** There are two certificates for one height. Every validator that signed both has voted twice. */
export function doubleVotesIn(one: Certificate, other: Certificate, set: VotingSet | undefined): readonly Evidence[] {
  const votes = new Map(votesOf(one, set).map((signed) => [signed.vote.voter, signed]));
  return votesOf(other, set).flatMap((signed) => {
    const first = votes.get(signed.vote.voter);
    return (first && evidenceOf(first, signed)) ?? [];
  });
}
