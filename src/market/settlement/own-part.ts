import type { CharterJob } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import type { Ledger } from './ledger.ts';
import { fairParts, SURPLUS, sumOf } from './shares.ts';

export interface OwnPartOptions {
  readonly job: Pick<CharterJob, 'id' | 'pay' | 'work'>;
  readonly period: number;
  readonly self: Address;
  /** The other keys that say that they train the job. */
  readonly working: readonly Address[];
  readonly weights: readonly { readonly key: Address; readonly weight: number }[];
  readonly ledger: Pick<Ledger, 'claimed'>;
}

/**
 * The fraction of a period's work that a key should do; undefined if it has no weight. It takes over what others have left undone in the
 * last two periods. Otherwise the buyer would get less, and working slowly would raise the price.
 */
export function ownPart({ job, period, self, working, weights, ledger }: OwnPartOptions): number | undefined {
  const total = sumOf(weights.map(({ weight }) => weight));
  const claimed = (key: Address, ago: number): number =>
    ledger.claimed({ job: job.id, period: period - ago, key, pay: job.pay });
  const expected = (key: Address, weight: number): number => {
    const [now = 0, ...before] = [0, 1, 2].map((ago) => claimed(key, ago));
    const most = Math.max(now, ...before);
    // A key of which nothing was seen may have other auditors, or may just have come back.
    const isSlow = job.pay === 'audits' && key !== self && before.some(Boolean) && most < (job.work * weight) / total;
    return isSlow && claimed(self, 2) > 0 ? most / (SURPLUS * job.work) : Number.POSITIVE_INFINITY;
  };
  const sharing = new Set([self, ...working]);
  const efforts = weights
    .filter(({ key, weight }) => weight > 0 && (sharing.has(key) || claimed(key, 0) > 0))
    .map(({ key, weight }) => [key, { value: expected(key, weight), weight }] as const);
  return fairParts(new Map(efforts), 1).get(self);
}
