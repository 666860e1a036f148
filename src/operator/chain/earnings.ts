import { z } from 'zod';
import { jsonIfValid } from '../../lib/codec/index.ts';
import type { Address, ChainView } from '../../market/chain/index.ts';

/** Jobs that are listed one by one have at most this many entries together. */
const MAX_ENTRIES = 2000;

const byKey = z.record(z.string(), z.string().regex(/^[0-9]{1,78}$/));
const earningsSchema = z.object({
  /** Jobs with a lower id are summed up in `earlier`. */
  from: z.int().min(0),
  earlier: byKey,
  jobs: z.record(z.string().regex(/^[0-9]+$/), byKey),
});

/** The pay that keys were assigned. The operator records it, since a view forgets jobs that are closed and paid. */
export type Earnings = z.output<typeof earningsSchema>;

export const NO_EARNINGS: Earnings = { from: 0, earlier: {}, jobs: {} };

/** A damaged record counts as empty. It only serves the status. */
export const readEarnings = (text: string | undefined): Earnings => jsonIfValid(text, earningsSchema) ?? NO_EARNINGS;

/** Adds what a view says of the pay of our keys. */
export function withPay(before: Earnings, { jobs }: ChainView, ours: ReadonlySet<Address>): Earnings {
  const next = { from: before.from, earlier: { ...before.earlier }, jobs: { ...before.jobs } };
  for (const { id, pays } of jobs) {
    const own = pays.filter(({ key }) => ours.has(key)).map(({ key, amount }) => [key, String(amount)]);
    if (id >= next.from && own.length > 0) next.jobs[id] = { ...next.jobs[id], ...Object.fromEntries(own) };
  }
  let entries = Object.values(next.jobs).reduce((sum, pays) => sum + Object.keys(pays).length, 0);
  // Keys that are whole numbers are listed in ascending order.
  for (const [id, pays] of Object.entries(next.jobs)) {
    if (entries <= MAX_ENTRIES || jobs.some((job) => job.id === Number(id))) break;
    for (const [key, amount] of Object.entries(pays))
      next.earlier[key] = String(BigInt(next.earlier[key] ?? 0) + BigInt(amount));
    entries -= Object.keys(pays).length;
    next.from = Number(id) + 1;
    delete next.jobs[id];
  }
  return next;
}

/** What one key has earned, or all of them. */
export const earnedBy = ({ earlier, jobs }: Earnings, key?: Address): bigint =>
  [earlier, ...Object.values(jobs)]
    .flatMap((pays) => (key === undefined ? Object.values(pays) : (pays[key] ?? [])))
    .reduce((sum, amount) => sum + BigInt(amount), 0n);
