import type { CharterJob } from '../../network/membership/index.ts';
import type { Address, JobReport, Pay } from '../chain/index.ts';
import { STATEMENT_PERIODS } from '../chain/index.ts';
import type { Credits } from './credits.ts';
import { backlogParts, isBacklog, isDeferred } from './deferred-pay.ts';
import { byKey, type Facts, whoSays } from './facts.ts';
import { periodsFrom } from './periods.ts';
import { type Quote, quote, smaller } from './price.ts';
import { divide, type Parts } from './shares.ts';
import { MAX_PERIODS } from './statement-schemas.ts';

/** A budget that no job can spend. */
const UNLIMITED = String(2n ** 256n);

/** What a voter computes for one job. */
export interface JobAccount {
  readonly report: JobReport;
  /** The first period that is not settled on the chain, as far as the voter knows, */
  readonly unsettled: number;
  /** and the first for which no statement was certified. */
  readonly open: number;
  /** The pay before the open periods. No key may get less. */
  readonly assigned: ReadonlyMap<Address, bigint>;
  /** The keys that may be named as having abandoned it. Some have lost their bond already. */
  readonly idle: readonly Address[];
}

export const totalOf = (pays: readonly Pay[]): bigint => pays.reduce((sum, { amount }) => sum + amount, 0n);

/** The work that a report of the period `last` lists for a period. */
export const workIn = ({ work }: Pick<JobReport, 'work'>, last: number, period: number): number | undefined =>
  work[work.length - 1 - (last - period)];

/** What `Jobs.quote` makes of a report, if the chain is as the charter says. */
export function quoteOf({ chain, electorate }: Facts, job: CharterJob, report: Pick<JobReport, 'work'>): Quote {
  const { period } = electorate;
  const paid = periodsFrom(Math.max(chain.nextPeriod, job.start), Math.min(period, job.end - 1));
  const { price, maxPrice, earned, budget } = job;
  const amounts = { price: BigInt(price), maxPrice: BigInt(maxPrice), earned: BigInt(earned), budget: BigInt(budget) };
  return quote(
    { wanted: job.work, ...amounts },
    paid.map((one) => workIn(report, period, one) ?? 0),
  );
}

/**
 * Voters whose charters lag differently get the same pay: a statement that has arrived for one of them is repeated by the other. The work of
 * the last settled periods is listed too, so that the report is complete for those that lag.
 */
export function accountOf(facts: Facts, credits: Credits, job: CharterJob): JobAccount {
  const { chain, electorate, earlier } = facts;
  const { period } = electorate;
  const reported = earlier.flatMap(({ period: at, accounts }) =>
    accounts.reports.filter((report) => report.job === job.id).map((report) => ({ at, ...report })),
  );
  const unsettled = Math.max(chain.nextPeriod, job.start);
  const open = Math.max(unsettled, (earlier.at(-1)?.period ?? -1) + 1);
  const doneAt = reported.find(({ isDone }) => isDone)?.at;
  const last = Math.min(period, job.end - 1, doneAt ?? period);
  const credited = new Map(periodsFrom(open, last).map((one) => [one, credits.of(job, one)]));
  const workOf = (one: number): number => {
    if (one >= open) return credited.get(one)?.work ?? 0;
    // The first statement that covers a period has fixed its work. Later ones were not checked by those for whom it was settled.
    const first = earlier.find((statement) => statement.period >= one)?.period;
    const report = reported.find(({ at }) => at === first);
    return (report && workIn(report, report.at, one)) ?? 0;
  };
  const from = Math.max(job.start, Math.min(unsettled, period - STATEMENT_PERIODS));
  const all = periodsFrom(Math.max(from, period - MAX_PERIODS), period).map(workOf);
  // Periods before the list had no work.
  const work = all.slice(all.findIndex((one) => one > 0));
  const { earned, costs } = quoteOf(facts, job, { work });

  const onChain = job.pays.map(({ key, amount }) => ({ key, amount: BigInt(amount) }));
  const promised = reported.findLast(({ at, pays }) => at >= chain.nextPeriod && pays.length > 0)?.pays;
  // The contract refuses a list that exceeds the quote, as after a buyer has cancelled.
  const before = promised !== undefined && totalOf(promised) <= earned ? promised : onChain;
  const assigned = new Map(before.map(({ key, amount }) => [key, amount]));
  const pays = new Map(assigned);
  let room = isDeferred(facts, job) ? 0n : earned - totalOf(before);
  const pay = (amount: bigint, parts: Parts): void => {
    room -= amount;
    for (const [key, part] of divide(amount, parts)) pays.set(key, (pays.get(key) ?? 0n) + part);
  };
  const { costs: prices } = quoteOf(facts, { ...job, budget: UNLIMITED }, { work });
  for (const [one, { parts }] of credited) {
    const cost = smaller(costs[one - unsettled] ?? 0n, room);
    if (cost > 0n) pay(cost, parts(Number(cost) / Number(prices[one - unsettled] ?? cost)));
  }
  if (facts.rules !== 1 && isBacklog(room, chain, job, open)) pay(room, backlogParts(credits, job, open));

  const idle = [...new Set([...credits.abandoned(job), ...reported.flatMap(({ abandoned }) => abandoned)])].sort();
  const report = {
    job: job.id,
    work,
    pays: [...pays].flatMap(([key, amount]) => (amount > 0n ? [{ key, amount }] : [])).sort(byKey),
    abandoned: idle.filter((key) => job.bonded.includes(key)),
    isDone: doneAt !== undefined || electorate.isMajority(whoSays(facts, ({ done }) => done.includes(job.id))),
  };
  return { report, unsettled, open, assigned, idle };
}
