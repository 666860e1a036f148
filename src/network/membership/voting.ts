/** Which voting set counts from an age of a model on, until the next entry. */
export interface VotingEntry {
  readonly from: number;
  /** Digest of the voting set, 64 hex digits. Empty: the heights are closed, nobody votes on them until their set is named. */
  readonly set: string;
  /** While heights are closed: number of voters of the last set whose signers had stopped for good when the charter was issued. */
  readonly stopped?: number;
}

/** Maximum number of entries of a model. */
export const MAX_VOTING_ENTRIES = 12;

/** The seats of an earlier agreement of a joint network. They no longer vote, but what they have certified stays valid. */
export interface EarlierVoting {
  /** Digest of their voting set. */
  readonly set: string;
  readonly quorum: string;
  /** In percent, in the order of the set. Absent: all are 100. */
  readonly factors?: readonly number[];
}

/** Maximum number of these of a model. */
export const MAX_EARLIER_VOTING = 8;

/** How votes for a height are counted. */
export type NamedVoting =
  /** By the weights of the members, with votes of version 1. */
  | { readonly kind: 'members' }
  /** Not at all yet. */
  | { readonly kind: 'closed' }
  /** By the weights of the voting set with this digest. */
  | { readonly kind: 'set'; readonly digest: string };

/** How votes for a height of a model are counted, by its entries in the charter. */
export function votingRuleAt(voting: readonly VotingEntry[] | undefined, height: number): NamedVoting {
  const entry = voting?.findLast(({ from }) => from <= height);
  if (entry === undefined) return { kind: 'members' };
  return entry.set === '' ? { kind: 'closed' } : { kind: 'set', digest: entry.set };
}
