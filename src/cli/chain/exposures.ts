/** The weaknesses of a deployment that only new contracts remove. Pure. */
import type { ChainView } from '../../market/chain/index.ts';
import { type OwnerNames, statementPowers } from './quorums.ts';

export const MOVE_FIX = 'Move the network to new contracts: see docs/market/moving.md.';
export const LEAVING_RISK =
  'Jobs of the old deployment get no more statements, their results are dropped, and missed challenges cost bonds. End them first: see docs/market/moving.md.';

/**
 * @param view with all keys in `names`
 * @param names empty with one owner
 */
export function exposuresOf(view: ChainView, names: OwnerNames): string[] {
  const isOld = view.contractsRelease === '0.3.0';
  return [
    names.size > 0 && !view.hasFixedDeposits && unequalDeposits(view, names),
    isOld &&
      'With the contracts of 0.3.0, more than half of the deposits can give the roles of the timelock to a wallet. It then controls rules, fees and the recommended image for good.',
    isOld &&
      'The contracts of 0.3.0 do not limit open challenges. Whoever pays their fees can flood a holder of a result until it misses one, and loses its bond.',
  ].filter((line) => line !== false);
}

function unequalDeposits(view: ChainView, names: OwnerNames): string {
  const { holders, threshold } = statementPowers(view, names);
  const alone = holders.filter(({ power }) => power > threshold).map(({ name }) => name);
  const who =
    alone.length === 0
      ? 'No owner can do so now, but each new key is another chance.'
      : `These have enough, or may still deposit it: ${alone.sort().join(', ')}.`;
  return `Deposits need not follow the agreed shares, so one owner may outweigh the others and sign statements alone. ${who}`;
}
