import { DEFAULT_MAX_BOND_UNITS } from '../../api/index.ts';
import { type ChainView, formatAmount } from '../../chain/index.ts';
import { priceOf } from './policy.ts';

/**
 * Why a bond is not posted; undefined if it may be. Governance can set any bond, but it cannot change the unit.
 * @param maxBond `spec.chain.maxBond`
 */
export function bondRefusal(bond: bigint, maxBond: string | undefined, { unit, token }: ChainView): string | undefined {
  const limit = maxBond === undefined ? BigInt(DEFAULT_MAX_BOND_UNITS) * unit : priceOf(maxBond, token);
  if (bond <= limit) return undefined;
  const [asked, most] = [bond, limit].map((amount) => formatAmount(amount, token.decimals));
  return `The bond is ${asked} tokens, and at most ${most} are posted. To risk more, raise spec.chain.maxBond.`;
}
