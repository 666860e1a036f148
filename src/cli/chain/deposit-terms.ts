/** What the flags of `chain deploy` say about deposits. Pure. */

import { usageError } from '../../client/errors.ts';
import type { Bonds } from '../../market/chain/index.ts';
import { readTokens, type Token, tokens } from './amounts.ts';
import type { Founding } from './founders.ts';

const MAX_UNIT = 2n ** 80n - 1n;
const JOINT_DEPOSIT = '100';

/** At most one of them is given. */
export interface DepositTermFlags {
  readonly deposit?: string;
  readonly unit?: string;
}

export interface DepositTerms {
  readonly unit: bigint;
  readonly hasFixedDeposits: boolean;
  /** The defaults. */
  readonly bonds: Bonds;
}

const bondsFrom = (bond: bigint): Bonds => ({ job: bond, holding: bond, challenge: bond / 10n });

/** The deposits of several owners are always fixed, or the richest could buy a quorum. @throws CommandError */
export function depositTermsOf(flags: DepositTermFlags, { id, founders }: Founding, token: Token): DepositTerms {
  const isJoint = id !== undefined;
  const wanted = flags.deposit ?? (isJoint && flags.unit === undefined ? JOINT_DEPOSIT : undefined);
  if (wanted === undefined) {
    const unit = readTokens('--unit', flags.unit ?? '1', token);
    if (unit > 0n && unit <= MAX_UNIT) return { unit, hasFixedDeposits: isJoint, bonds: bondsFrom(unit) };
    throw usageError(`The unit must be above 0, and at most ${tokens(MAX_UNIT, token)}.`, 'Correct --unit.');
  }
  const deposit = readTokens('--deposit', wanted, token);
  const limit = BigInt(Math.max(1, Math.min(...founders.map((one) => one.limit))));
  const unit = deposit / limit;
  if (unit > MAX_UNIT) {
    throw usageError(`The deposit can be at most ${tokens(MAX_UNIT * limit, token)}.`, 'Lower --deposit.');
  }
  if (unit === 0n || deposit / unit !== limit) {
    throw usageError(
      `A deposit of ${tokens(deposit, token)} cannot be divided into ${limit} units of weight.`,
      `Set --deposit to a multiple of ${tokens(limit, token)}, such as ${tokens((unit + 1n) * limit, token)}.`,
    );
  }
  return { unit, hasFixedDeposits: true, bonds: bondsFrom(deposit / 100n) };
}
