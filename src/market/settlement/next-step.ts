import type { Address, Hex } from '../chain/index.ts';
import type { Board, Stance } from './board.ts';
import type { Proposed } from './certificate.ts';

/**
 * A stake key can sign only one statement for a period, so voters agree before they sign. They use the two phases of Tendermint (Buchman,
 * Kwon, Milosevic 2018), with turns by the clock: a voter approves one proposal in a turn, commits to one that a quorum has approved, and
 * signs one that a quorum has committed to. While less than a third of the weight cheats, all honest voters sign the same.
 */

export type Step =
  | { readonly kind: 'proposal'; readonly turn: number; readonly again: Proposed | undefined }
  | { readonly kind: 'approval' | 'commit'; readonly turn: number; readonly version: Hex }
  | { readonly kind: 'vote'; readonly version: Hex };

export interface StepOptions {
  readonly self: Address;
  /** By the clock. */
  readonly turn: number;
  /** @param isApproved whether a quorum has approved it */
  readonly accepts: (proposed: Proposed, isApproved: boolean) => boolean;
}

/** What a voter does next; undefined while it waits. Its own earlier steps are on the board. */
export function nextStep(board: Board, { self, turn, accepts }: StepOptions): Step | undefined {
  if (board.signed.some(({ key }) => key === self)) return undefined;
  const approved = board.quorums('approval');
  const isAcceptable = (version: Hex, isApproved = approved.some((one) => one.version === version)): boolean => {
    const proposed = board.proposed(version);
    return proposed !== undefined && accepts(proposed, isApproved);
  };
  const decided = decidedOn(board);
  if (decided !== undefined) return isAcceptable(decided, true) ? { kind: 'vote', version: decided } : undefined;

  const own = (kind: keyof Board['stances']) => latestFirst(board.stances[kind].filter(({ key }) => key === self))[0];
  const lock = own('commit');
  const [approvedIn, lockedIn] = [own('approval')?.turn ?? -1, lock?.turn ?? -1];
  const [best] = approved;
  if (best !== undefined && best.turn >= approvedIn && best.turn > lockedIn && isAcceptable(best.version))
    return { kind: 'commit', turn: best.turn, version: best.version };

  const isOpen = (one: number): boolean => one <= turn && one > Math.max(approvedIn, lockedIn);
  const isAllowed = ({ version }: Stance): boolean =>
    lock === undefined || lock.version === version || approved.some((q) => q.version === version && q.turn > lockedIn);
  const proposal = latestFirst(board.stances.proposal).find(
    (one) => isOpen(one.turn) && isAllowed(one) && isAcceptable(one.version),
  );
  if (proposal !== undefined) return { kind: 'approval', turn: proposal.turn, version: proposal.version };

  // A proposer that is late still proposes, unless a later one has.
  const proposedIn = latestFirst(board.stances.proposal.filter((one) => one.turn <= turn))[0]?.turn ?? -1;
  for (let one = turn; one > proposedIn && isOpen(one); one--) {
    if (board.votes.electorate.proposerOf(one) === self)
      return { kind: 'proposal', turn: one, again: best && board.proposed(best.version) };
  }
  return undefined;
}

/** The version that a quorum has committed to, or that an honest voter has signed. */
function decidedOn(board: Board): Hex | undefined {
  const signers = Map.groupBy(board.signed, ({ version }) => version);
  const [signed] = [...signers].find(([, all]) => board.votes.electorate.hasHonest(all.map(({ key }) => key))) ?? [];
  return signed ?? board.quorums('commit')[0]?.version;
}

const latestFirst = (stances: readonly Stance[]): readonly Stance[] => stances.toSorted((a, b) => b.turn - a.turn);
