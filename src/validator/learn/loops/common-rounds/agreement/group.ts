/** Who takes part in the rounds of a run. Pure. */
import type { GroupFacts, GroupName } from '../../../../../network/membership/index.ts';
import { isQuorum, weightOf } from '../../../../../network/trust/index.ts';

export interface Peer {
  readonly peerId: string;
  /** The member that it belongs to: its owner for a seat, and otherwise itself. */
  readonly name: string;
}

export interface Voter extends Peer {
  readonly weight: number;
}

/** Stands for the circle of a stored decision that names none. See Group.storedId. */
export const NO_CIRCLE = '0'.repeat(64);

export interface Group extends GroupName {
  /** Every signature covers it, so another group begins again with round 0. */
  readonly id: string;
  /** The id under which these voters have signed the decisions that release 0.6.0 has stored. */
  readonly storedId: string;
  /** Present among three owners or more, where a seat is convicted for a lie. Between two, nobody could tell a restored seat the truth. */
  readonly facts?: GroupFacts;
  /** Only with `facts`. A note that can convict a seat then counts only with the signature of its stake key. */
  readonly isOnChain?: true;
  /** Sorted by peer id. */
  readonly voters: readonly Voter[];
  readonly quorum: string;
  /** With `learning.skipAbsentOwners`, so many owners with all their seats are a quorum instead. */
  readonly leastOwners?: number;
  /** In a joint network, the seats of the own owner, and its other validators. Those give their weights to a seat, and do not vote. */
  readonly ownSeats: readonly string[];
  readonly followers: readonly Peer[];
}

export const voterOf = ({ voters }: Group, peer: string): Voter | undefined =>
  voters.find(({ peerId }) => peerId === peer);

export const isFollower = ({ followers }: Group, peer: string): boolean =>
  followers.some(({ peerId }) => peerId === peer);

/** The voters of the members for all of whose voters this holds. */
export function wholeMembers({ voters }: Group, holds: (peer: string) => boolean): readonly Voter[] {
  const lacking = new Set(voters.flatMap(({ peerId, name }) => (holds(peerId) ? [] : name)));
  return voters.filter(({ name }) => !lacking.has(name));
}

/** Whether the voters for which this holds have the quorum. */
export function haveQuorum(group: Group, holds: (peer: string) => boolean): boolean {
  const { voters, quorum, leastOwners } = group;
  if (leastOwners !== undefined) return new Set(wholeMembers(group, holds).map(({ name }) => name)).size >= leastOwners;
  const some = voters.filter(({ peerId }) => holds(peerId));
  return isQuorum({ weight: weightOf(some), voters: some.length }, weightOf(voters), { quorum, minimumVoters: 1 });
}

export const proposerOf = ({ voters }: Group, round: number, turn: number): string | undefined =>
  voters[(round + turn) % voters.length]?.peerId;
