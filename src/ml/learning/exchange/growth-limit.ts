import { normOf } from '../model/weight-layout.ts';
import type { Candidate, LocalModel } from './strategy.ts';

/** A model is inflated if its norm is above this many times the local one. Older models may have more, in proportion to their age. */
const MAX_RATIO = 2;
/** An inflated model moves the local weights by at most this share of their norm. */
const MAX_MOVE = 0.05;

/**
 * Saturated weights can have a good loss, but auditors credit no update that starts from them. So a cheater could take the credit of those who
 * merge its models. They are not refused, since a validator that lags behind the others must be able to catch up.
 *
 * @param distance of the candidate, relative to the norm of the local weights
 * @returns 0..1: how far to move towards the candidate
 */
export function growthLimit(own: Readonly<LocalModel>, { flat, share, payload }: Candidate, distance: number): number {
  if (own.age === 0 || distance <= MAX_RATIO - 1) return 1;
  const isInflated = normOf(flat) > MAX_RATIO * normOf(own.flat) * Math.max(1, payload.age / own.age);
  return isInflated && Number.isFinite(distance) ? Math.min(1, MAX_MOVE / (distance * share)) : 1;
}
