import type { Address, ChainJob, ChainKey, ChainView, JobReport } from '../../src/market/chain/index.ts';
import { type Draft, type Facts, periodsFrom, quote } from '../../src/market/settlement/index.ts';
import { totalOf, workIn } from '../../src/market/settlement/job-account.ts';
import { encodeJobSpec } from '../../src/network/joint/index.ts';
import type { ChainCharter, CharterJob } from '../../src/network/membership/index.ts';
import { aJob, aView, TOKEN } from '../../test/unit/market/chain/views.ts';
import { chainOf } from '../../test/unit/market/settlement/fixtures.ts';

const SPEC = encodeJobSpec({ data: { source: { builtin: 'digits' } } });
const CALENDAR = { genesis: 0, periodSeconds: 86_400 };

/** What a buyer submits. */
export interface Order {
  readonly start: number;
  readonly periods: number;
  readonly work: number;
  /** In tokens. It can rise to twice as much. */
  readonly price: number;
  readonly pay?: 'audits' | 'gain' | undefined;
  /** Default: enough for the highest price. */
  readonly budget?: bigint;
  /** Its data cannot be loaded, its model allows one update in a period, or no version is ever certified. */
  readonly flaw?: 'unloadable' | 'slow' | 'fruitless';
}

/** A model of the contract Jobs, whose blocks are final at once. */
export class SimulatedChain {
  period = 0;
  nextPeriod = 1;
  jobs: readonly ChainJob[] = [];
  statements: Facts['earlier'] = [];
  readonly orders = new Map<number, Order>();
  readonly #setup: Pick<ChainView, 'keys' | 'contractsRelease' | 'network'>;

  constructor(keys: readonly ChainKey[], network: string) {
    this.#setup = { keys, contractsRelease: '0.4.0', network };
  }

  view(): ChainView {
    return aView({ ...CALENDAR, ...this.#setup, period: this.period, nextPeriod: this.nextPeriod, jobs: this.jobs });
  }

  charter(work: readonly CharterJob[]): ChainCharter {
    const { snapshots, nextPeriod, keys } = this.view();
    const active = keys.map(({ key, limit }) => ({
      key,
      limit,
      wanted: limit,
      weight: limit,
      state: 'Active' as const,
    }));
    return chainOf({ ...CALENDAR, nextPeriod, snapshots, work, keys: active });
  }

  submit(order: Order): void {
    const { start, periods, work, pay = 'audits' } = order;
    const [id, price] = [this.jobs.length + 1, BigInt(order.price) * TOKEN];
    const { budget = (2n * price * BigInt(work * periods)) / 1_000_000n } = order;
    const terms = { pay, work, periods, firstPrice: price, maxPrice: 2n * price };
    this.orders.set(id, order);
    this.jobs = [...this.jobs, aJob({ id, spec: SPEC, terms, start, end: start + periods, price, budget })];
  }

  take(id: number, key: Address): void {
    this.jobs = this.jobs.map((job) =>
      job.id === id ? { ...job, bonds: [...job.bonds, { key, payer: key, state: 'Held' }] } : job,
    );
  }

  /** Applies the statement of the present period, and closes the jobs that are over. */
  settle({ reports, versions }: Draft): void {
    this.jobs = this.jobs.map((job) => {
      if (job.closedAt !== 0) return job;
      const result = versions.find((one) => one.job === job.id);
      const report = reports.find((one) => one.job === job.id);
      return { ...this.#reported(job, report ?? { work: [], pays: [], abandoned: [] }), ...(result && { result }) };
    });
    this.nextPeriod = this.period + 1;
    this.statements = [...this.statements, { period: this.period, accounts: { reports, versions } }];
  }

  #reported(job: ChainJob, report: Pick<JobReport, 'work' | 'pays' | 'abandoned'>): ChainJob {
    const periods = periodsFrom(Math.max(this.nextPeriod, job.start), Math.min(this.period, job.end - 1));
    const work = periods.map((one) => workIn(report, this.period, one) ?? 0);
    const { price, earned } = quote({ ...job, wanted: job.terms.work, maxPrice: job.terms.maxPrice }, work);
    if (totalOf(report.pays) > earned) throw new Error(`The contract would refuse the pay of job ${job.id}.`);
    const pays = report.pays.length === 0 ? job.pays : report.pays.map((pay) => ({ ...pay, collected: 0n }));
    const isOver = this.period + 1 >= job.end || earned === job.budget;
    const bonds = job.bonds.map(({ key, payer, state }): ChainJob['bonds'][number] => {
      if (state === 'Lost' || report.abandoned.includes(key)) return { key, payer, state: 'Lost' };
      return { key, payer, state: isOver ? 'Returned' : 'Held' };
    });
    const closedAt = isOver ? (this.period + 1) * CALENDAR.periodSeconds : 0;
    return { ...job, price, earned, pays, assigned: totalOf(pays), bonds, isOver, closedAt };
  }
}
