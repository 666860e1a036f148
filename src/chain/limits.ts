import { addressOfKey } from './keys.ts';
import type { ChainView, Member } from './types.ts';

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

/** A result is kept for as long as holders can register, */
const KEPT_PERIODS = 7;
/** and long enough for its buyer to fetch it. */
const MIN_KEPT_SECONDS = 3600;

/** How long the result of a closed job is kept. */
export const keptSeconds = ({ periodSeconds }: Pick<ChainView, 'periodSeconds'>): number =>
  Math.max(KEPT_PERIODS * periodSeconds, MIN_KEPT_SECONDS);
