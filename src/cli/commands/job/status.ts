import { failed, timedOut } from '../../../client/errors.ts';
import { count, duration, plural } from '../../../client/numbers.ts';
import { type Address, type Chain, ChainError, type ChainView } from '../../../market/chain/index.ts';
import { shown } from '../../../network/joint/index.ts';
import { tokenSummary } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { type JobSummary, jobSummary, neededJob } from '../../chain/job-summary.ts';
import { rowLines } from '../../chain/transact.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { table } from '../../render/table.ts';

/** Closed jobs are listed only if they are among so many newest. */
const NEWEST = 20;

export interface JobStatusFlags extends ChainFlags {
  readonly wait?: boolean;
  /** Milliseconds. */
  readonly timeout?: number;
}

export function jobList(flags: ChainFlags & { readonly buyer?: Address }, io: Io): Promise<void> {
  return withChain(flags, io, async ({ chain }) => {
    const view = await chain.view({ at: 'latest' });
    const newest = Array.from({ length: NEWEST }, (_, back) => (view.jobCount ?? 0) - back);
    const missing = newest.filter((id) => id > 0 && !view.jobs.some((job) => job.id === id));
    const others = await Promise.all(missing.map((id) => chain.job(id, { at: 'latest' })));
    const jobs = [...view.jobs, ...others.filter((job) => job !== undefined)]
      .filter(({ buyer }) => buyer === (flags.buyer ?? buyer))
      .sort((a, b) => a.id - b.id)
      .map((job) => jobSummary(job, view));
    if (flags.output === 'json') return printJson(io.out, 'JobList', { token: tokenSummary(view.token), jobs });
    if (jobs.length === 0) return void io.out.write('There are no jobs.\n');
    const columns = (['id', 'name', 'phase', 'pay', 'price', 'budget', 'spent', 'buyer'] as const).map((field) => ({
      head: field.toUpperCase(),
      cell: (job: JobSummary) => String(job[field] ?? '-'),
    }));
    io.out.write(`${table(columns, jobs).join('\n')}\nAmounts are in ${tokenSummary(view.token).symbol}.\n`);
  });
}

export function jobStatus(id: number, flags: JobStatusFlags, io: Io): Promise<void> {
  return withChain(flags, io, async ({ chain, where }) => {
    await neededJob(chain, id, { at: 'latest' });
    if (flags.wait === true) await waitForEnd(chain, id, flags.timeout, io);
    const view = await chain.view({ at: 'latest' });
    const job = jobSummary(await neededJob(chain, id, { at: 'latest' }), view);
    if (flags.output === 'json') printJson(io.out, 'JobStatus', { token: tokenSummary(view.token), ...job });
    else io.out.write(`${statusLines(job, view, where).join('\n')}\n`);
    if (flags.wait === true && job.result === undefined) {
      throw failed(`Job ${id} has ended without a result.`, `Get the rest back: murmur job cancel ${id} ${where}`);
    }
  });
}

/** The end must be in a finalized block, since `pull` trusts no other. */
async function waitForEnd(chain: Chain, id: number, timeout: number | undefined, io: Io): Promise<void> {
  const end = io.now() + (timeout ?? Number.POSITIVE_INFINITY);
  let said = '';
  const say = (line: string): void => {
    if (line !== said) io.err.write(`${line}\n`);
    said = line;
  };
  const { periodSeconds } = await chain.view({ at: 'latest' });
  for (;;) {
    try {
      const job = await chain.job(id);
      if (job?.isOver === true) return;
      if (job !== undefined) {
        const view = await chain.view();
        const { phase, spent, budget } = jobSummary(job, view);
        say(`Job ${id}: ${phase}, ${spent} of ${budget} ${tokenSummary(view.token).symbol} spent.`);
      }
    } catch (error) {
      // A wait of days must survive an endpoint that fails now and then.
      if (!(error instanceof ChainError && ['Unreachable', 'RateLimited', 'Behind'].includes(error.reason)))
        throw error;
      say(shown(error.message, 400));
    }
    if (io.now() >= end) throw timedOut(`Job ${id} has not ended after ${duration(timeout)}.`, 'It goes on.');
    await io.wait(Math.min(60_000, Math.max(500, 50 * periodSeconds), end - io.now()), io.signal);
  }
}

function statusLines(job: JobSummary, view: ChainView, where: string): string[] {
  const { id, phase, result } = job;
  const { symbol } = tokenSummary(view.token);
  const meaning = {
    Waiting: 'No validator has taken it. Networks take only jobs that fit their policy on price, size and hosts.',
    Running: `${plural(job.validators, 'validator')} took it.`,
    Settling: `It waits for the statement of its last period, until ${job.closableAt} at most.`,
    Ended: `To get the rest back: murmur job cancel ${id} ${where} --wallet FILE`,
    Closed: `The rest was credited to the buyer. If it has not arrived: murmur job cancel ${id} ${where} --wallet FILE`,
  };
  return [
    `Job ${id}${job.name === undefined ? '' : ` (${job.name})`}: ${phase}`,
    ...rowLines([
      ['buyer', job.buyer],
      ['result for', job.peerId],
      ['work', `${count(job.work)} in each period, paid by ${job.pay}`],
      ['price', `${job.price} ${symbol} for a million, and at most ${job.maxPrice}`],
      ['spent', `${job.spent} of ${job.budget} ${symbol}`],
      ...job.pays.map(({ key, amount }) => ['', `${amount} to ${key}`] as const),
      ['rest', `${job.rest} ${symbol}, with the unused fee`],
      ['end', job.endsAt],
      ['result', result === undefined ? 'none' : `version ${result.height}, ${result.version}`],
    ]),
    ...job.problems.map((problem) => `! No network takes it: ${problem}`),
    meaning[phase],
    ...(result === undefined ? [] : [`To fetch the result: murmur job pull ${id} ${where}`]),
  ];
}
