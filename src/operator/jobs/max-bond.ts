import { DEFAULT_MAX_BOND_UNITS } from '../../api/index.ts';
import { type ChainView, formatAmount } from '../../market/chain/index.ts';
import { priceOf } from './policy.ts';

/** The unit of fixed deposits is a tiny part of one, and their usual bond is a hundredth. */
function defaultLimit({ unit, hasFixedDeposits, keys }: ChainView): bigint {
  const active = keys.flatMap(({ deposit }) => (deposit?.state === 'Active' ? [deposit.principal] : []));
  if (!hasFixedDeposits || active.length === 0) return BigInt(DEFAULT_MAX_BOND_UNITS) * unit;
  return active.reduce((least, amount) => (amount < least ? amount : least)) / 10n;
}

/**
 * Why a bond is not posted; undefined if it may be. Governance can set any bond, but it cannot change the unit or a deposit.
 * @param maxBond `spec.chain.maxBond`
 */
export function bondRefusal(bond: bigint, maxBond: string | undefined, view: ChainView): string | undefined {
  const { token } = view;
  const limit = maxBond === undefined ? defaultLimit(view) : priceOf(maxBond, token);
  if (bond <= limit) return undefined;
  const [asked, most] = [bond, limit].map((amount) => formatAmount(amount, token.decimals));
  return `The bond is ${asked} tokens, and at most ${most} are posted. To risk more, raise spec.chain.maxBond.`;
}
