import type { Agreement } from './agreement.ts';
import { type AgreedSeat, seatsOf } from './seats.ts';

const MAX_NAMED = 8;

/** Why the seats or validators with these names are refused. */
export function spentKeysText(names: readonly string[]): string {
  const listed = names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ' and others' : '');
  return `The stake keys of ${listed} have served another deployment of this name, so their statements could be double votes.`;
}

/** The steps that give a joint network keys for another deployment. */
export const NEW_SEATS_FIX =
  'Run "murmur network propose --remove-chain", replace these keys, and deploy again: see docs/market/moving.md.';

/**
 * The seats whose stake keys may have signed for another deployment. Votes name the network and no contract, and each deployment counts
 * its periods from 0. So two statements of one key for two deployments can be a double vote.
 * @param agreement without a chain, it is checked for a deployment that is yet to be made
 * @param earlier the agreements that have been in force
 */
export function spentSeats(
  { owners, chain }: Pick<Agreement, 'owners' | 'chain'>,
  earlier: readonly Agreement[],
): AgreedSeat[] {
  const others = earlier.filter((one) => one.chain !== undefined && !isSameDeployment(one.chain, chain));
  const spent = new Set(others.flatMap(seatsOf).map(({ stakeKey }) => stakeKey));
  return seatsOf({ owners }).filter(({ stakeKey }) => spent.has(stakeKey));
}

/**
 * The spent seats that a successor brings to its deployment. Release 0.3.0 has let such seats in, and their networks can still change
 * everything else.
 * @param earlier from the first agreement to the predecessor
 */
export function addedSpentSeats(successor: Agreement, earlier: readonly Agreement[]): AgreedSeat[] {
  const predecessor = earlier.at(-1);
  if (successor.chain === undefined || predecessor === undefined) return [];
  const staying = isSameDeployment(predecessor.chain, successor.chain) ? seatsOf(predecessor) : [];
  return spentSeats(successor, earlier).filter(({ stakeKey }) => !staying.some((one) => one.stakeKey === stakeKey));
}

/** Whether two agreements name the same contracts, whatever their policies. */
export const isSameDeployment = (a: Agreement['chain'], b: Agreement['chain']): boolean =>
  a?.chainId === b?.chainId && a?.contracts.stakes === b?.contracts.stakes;
