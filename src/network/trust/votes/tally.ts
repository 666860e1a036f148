import { type Evidence, evidenceOf } from '../reputation/evidence.ts';
import { isQuorum, type QuorumRules, type VoteSum } from './quorum.ts';
import { certificateOf, type SetCertificate } from './set-certificate.ts';
import { type SignedVote, type Vote, verifyVote } from './vote.ts';
import type { VotingSet } from './voting-set.ts';

export type VoteOutcome =
  | { readonly kind: 'counted' | 'noted' | 'repeated' | 'bad-signature' | 'known-double-voter' }
  | { readonly kind: 'double-vote'; readonly evidence: Evidence };

interface RecordedVote {
  readonly signed: SignedVote;
  /** Weight with which it counts; undefined: it is only kept to recognise double votes. */
  readonly weight: number | undefined;
}

interface Height {
  /** The first vote of each voter, or a later one for the same version that counts. */
  readonly votes: Map<string, RecordedVote>;
  /** Voters that signed two versions for this height. None of their votes counts. */
  readonly doubleVoters: Set<string>;
  /** Votes that count, by version. */
  readonly sums: Map<string, VoteSum>;
  /** The voting set of the votes that count. */
  set?: string;
}

/**
 * Counts the votes for one model, by age and version. A voter that signs two versions for one age counts for neither, which also gives evidence.
 * The caller limits the number of ages, and adds votes of known stake keys only.
 */
export class Tally {
  readonly #heights = new Map<number, Height>();
  readonly #verify: (signed: SignedVote) => boolean;

  /** @param verify checks one signature */
  constructor(verify: (signed: SignedVote) => boolean = verifyVote) {
    this.#verify = verify;
  }

  /** Adds a vote. @param weight its voting weight; undefined if it is kept only to detect double votes */
  add(signed: SignedVote, weight: number | undefined): VoteOutcome {
    const { vote } = signed;
    const height = this.#heights.get(vote.age) ?? { votes: new Map(), doubleVoters: new Set(), sums: new Map() };
    if (weight !== undefined && vote.v === 2) countIn(height, vote.set);
    const first = height.votes.get(vote.voter);
    if (height.doubleVoters.has(vote.voter)) return { kind: 'known-double-voter' };
    const isSame = first?.signed.vote.version === vote.version;
    if (isSame && (weight === undefined || first?.weight !== undefined)) return { kind: 'repeated' };
    if (!this.#verify(signed)) return { kind: 'bad-signature' };
    this.#heights.set(vote.age, height);
    if (first === undefined || isSame) {
      height.votes.set(vote.voter, { signed, weight });
      if (weight === undefined) return { kind: 'noted' };
      addTo(height, vote.version, weight, 1);
      return { kind: 'counted' };
    }
    const evidence = evidenceOf(first.signed, signed);
    if (evidence === undefined) return { kind: 'bad-signature' };
    height.doubleVoters.add(vote.voter);
    if (first.weight !== undefined) addTo(height, first.signed.vote.version, -first.weight, -1);
    return { kind: 'double-vote', evidence };
  }

  /** Valid votes that count for a version at an age. */
  votes(age: number, version: string): readonly SignedVote[] {
    const height = this.#heights.get(age);
    return [...(height?.votes.values() ?? [])].flatMap(({ signed, weight }) =>
      weight !== undefined && signed.vote.version === version && !height?.doubleVoters.has(signed.vote.voter)
        ? signed
        : [],
    );
  }

  /** The first vote of each voter at an age, for whichever version. */
  allVotes(age: number): readonly Vote[] {
    return [...(this.#heights.get(age)?.votes.values() ?? [])].map(({ signed }) => signed.vote);
  }

  /** Whether this vote was added, so that its signature is known to be valid. */
  has({ vote, signature }: SignedVote): boolean {
    const known = this.#heights.get(vote.age)?.votes.get(vote.voter)?.signed;
    return (
      known?.vote.version === vote.version &&
      (known.vote.v === 2 ? vote.v === 2 && known.vote.set === vote.set : vote.v === 1) &&
      Buffer.compare(known.signature, signature) === 0
    );
  }

  /** Makes a certificate of version 2 for a version at an age, if there are enough votes of the voting set. */
  certifyInSet(age: number, version: string, set: VotingSet, rules: QuorumRules): SetCertificate | undefined {
    const sum = this.#heights.get(age)?.sums.get(version);
    if (sum === undefined || !isQuorum(sum, set.total, rules)) return undefined;
    return certificateOf(this.votes(age, version), set);
  }

  /** Drops all ages below this one. */
  prune(below: number): void {
    for (const age of this.#heights.keys()) if (age < below) this.#heights.delete(age);
  }
}

/** A new agreement replaces the voting set of open heights. Votes of the old set then only serve to recognise double votes. */
function countIn(height: Height, set: string): void {
  if (height.set !== undefined && height.set !== set) {
    for (const [voter, { signed }] of height.votes) height.votes.set(voter, { signed, weight: undefined });
    height.sums.clear();
  }
  height.set = set;
}

function addTo({ sums }: Height, version: string, weight: number, voters: number): void {
  const sum = sums.get(version) ?? { weight: 0n, voters: 0 };
  sums.set(version, { weight: sum.weight + BigInt(weight), voters: sum.voters + voters });
}
