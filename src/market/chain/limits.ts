import { addressOfKey } from './keys.ts';
import type { ChainKey, ChainView, Member } from './types.ts';

/** Weights are whole numbers, so a limit leaves room for a penalty of 0.1 % to show. The largest stake still fits into 40 bits. */
export const LIMIT_FACTOR = 1000;

/**
 * The limits with which validators are admitted, in the ascending order of keys.
 * @param validators with one owner, `stake.amount` as weight; in a joint network, `seatsOf` the agreement
 */
export const wantedLimits = (
  validators: readonly { readonly stakeKey: string; readonly weight: number }[],
  addressOf = addressOfKey,
): Member[] =>
  validators
    .map(({ stakeKey, weight }) => ({ key: addressOf(stakeKey), limit: weight * LIMIT_FACTOR }))
    .sort((a, b) => (a.key < b.key ? -1 : 1));

/** The roundest amount that has this weight. A unit is a rounded quotient, so 6,000 units can be just below the agreed 100 tokens. */
export function amountOfWeight(weight: number, unit: bigint): bigint {
  const least = BigInt(weight) * unit;
  // Rounding took less than 1 from each unit.
  const end = least + (BigInt(weight) < unit ? BigInt(weight) : unit);
  let amount = least;
  for (let step = 10n; step < end; step *= 10n) {
    const rounded = ((least + step - 1n) / step) * step;
    if (rounded < end) amount = rounded;
  }
  return amount;
}

/** With fixed deposits, what the owner of a key has still to pay: its deposit, or the rest after its limit was raised. */
export function dueDeposit(view: Pick<ChainView, 'unit' | 'hasFixedDeposits'>, { limit, deposit }: ChainKey): bigint {
  const { state = 'Active', principal = 0n } = deposit ?? {};
  const isDue = view.hasFixedDeposits && state === 'Active' && principal / view.unit < limit;
  return isDue ? amountOfWeight(limit, view.unit) - principal : 0n;
}

/** The most challenges that a holder gets within a period. The contracts of 0.3.0 have no limit. */
export const CHALLENGES_PER_PERIOD = 4;

/** The contract accepts a statement during so many periods after its own. */
export const STATEMENT_PERIODS = 7;

/** A result is kept for as long as holders can register, */
const KEPT_PERIODS = 7;
/** and long enough for its buyer to fetch it. */
const MIN_KEPT_SECONDS = 3600;

/** How long the result of a closed job is kept. */
export const keptSeconds = ({ periodSeconds }: Pick<ChainView, 'periodSeconds'>): number =>
  Math.max(KEPT_PERIODS * periodSeconds, MIN_KEPT_SECONDS);
