/** Finds proposals by the beginning of their ids, and describes them. Pure. */

import { failed, usageError } from '../../client/errors.ts';
import type { Proposal } from '../../market/chain/index.ts';
import { shown } from '../../network/joint/index.ts';
import { ether, type Token, timeText } from './amounts.ts';
import { changeValue } from './rule-changes.ts';
import type { Rows } from './transact.ts';

const MIN_DIGITS = 6;
const MAX_SHOWN_CALLS = 10;

export const fullId = (id: bigint): string => id.toString(16).padStart(64, '0');
export const shortId = (id: bigint): string => fullId(id).slice(0, 12);

/** @throws CommandError */
export function chooseProposal(all: readonly Proposal[], start: string): Proposal {
  const digits = start.toLowerCase().replace(/^0x/, '');
  if (digits.length < MIN_DIGITS) {
    throw usageError(`A proposal is named by at least ${MIN_DIGITS} digits of its id.`, 'See `murmur govern list`.');
  }
  const [found, ...others] = all.filter(({ id }) => fullId(id).startsWith(digits));
  if (found === undefined) throw failed(`No proposal has the id ${shown(start, 70)}.`, 'See `murmur govern list`.');
  if (others.length === 0) return found;
  throw usageError('Several proposals begin with these digits.', 'Use the whole id of `murmur govern list -o json`.');
}

/** What a proposal does, and what its author says. */
export function proposalRows({ changes, otherCalls, proposer, description }: Proposal, token: Token): Rows {
  const more = otherCalls.length - MAX_SHOWN_CALLS;
  return [
    ...changes.map((change) => [change.rule, changeValue(change, token)] as const),
    ...otherCalls
      .slice(0, MAX_SHOWN_CALLS)
      .map(({ target, value, data }) => ['unknown call', `to ${target} with ${ether(value)}: ${shown(data)}`] as const),
    ...(more > 0 ? [['unknown call', `and ${more} more`] as const] : []),
    ['proposer', proposer],
    ...(description === '' ? [] : [['who says', `"${shown(description, 400)}"`] as const]),
  ];
}

export const proposalWarnings = ({ changes, otherCalls }: Pick<Proposal, 'changes' | 'otherCalls'>): string[] => [
  ...(otherCalls.length > 0 ? ['It has calls that murmur cannot read. They can give away all fees.'] : []),
  ...(changes.some((change) => change.rule === 'release' && change.release.version !== '')
    ? ['Fleets that follow the recommended release will run this image with their keys. Check its digest.']
    : []),
];

/** Where a proposal stands, and what comes next. */
export function stateText({ id, state, voteStart, voteEnd, eta }: Proposal): string {
  const execute = `murmur govern execute ${shortId(id)}`;
  const texts: Readonly<Record<Proposal['state'], string>> = {
    Pending: `The vote starts after ${timeText(voteStart)}, and ends at ${timeText(voteEnd)}.`,
    Active: `The vote ends at ${timeText(voteEnd)}.`,
    Succeeded: `It has passed. To start its delay: ${execute}`,
    Queued: `It is due at ${timeText(eta)}. To put it in force then: ${execute}`,
    Executed: 'It was executed.',
    Defeated: 'It has failed: it needed more than half of all weight.',
    Canceled: 'It was cancelled.',
    Expired: 'It has expired.',
  };
  return texts[state];
}

/** The fields of `-o json`. */
export const proposalSummary = (proposal: Proposal, token: Token) => ({
  id: fullId(proposal.id),
  state: proposal.state,
  proposer: proposal.proposer,
  description: shown(proposal.description, 4000),
  changes: proposal.changes.map((change) => ({ rule: change.rule, value: changeValue(change, token) })),
  unknownCalls: proposal.otherCalls.length,
  votes: proposal.votes,
  quorum: proposal.quorum,
  voteStart: timeText(proposal.voteStart),
  voteEnd: timeText(proposal.voteEnd),
  dueAt: proposal.eta === 0 ? undefined : timeText(proposal.eta),
});
