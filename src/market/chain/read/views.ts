import { oneAtATime } from '../../../lib/base/index.ts';
import type { ConnectOptions, JobOptions, ReadOptions, ViewOptions } from '../chain.ts';
import { ChainError } from '../errors.ts';
import { ZERO_ADDRESS } from '../keys.ts';
import { STATEMENT_PERIODS } from '../limits.ts';
import { range } from '../rpc/batches.ts';
import { type Block, blockAt, checkChainId } from '../rpc/blocks.ts';
import { type Endpoint, ifRefused } from '../rpc/endpoint.ts';
import { searchLogs } from '../rpc/log-search.ts';
import { addressSchema } from '../schemas.ts';
import type { Address, ChainJob, ChainView, Snapshot } from '../types.ts';
import { Challenges, hasAllChallenges, stepsForAll } from './challenges.ts';
import { readHead, readJob } from './job.ts';
import { JobList } from './job-list.ts';
import { JobMemory } from './job-memory.ts';
import { readDepositors, readKey, readOwed, readRules, readSnapshot, snapshotTime } from './keys.ts';
import { Reader } from './reader.ts';
import * as record from './records.ts';
import { periodAt, type Setup } from './setup.ts';

const MAX_LOG_REQUESTS = 20;
/** What logs keep up to date is read again after so many seconds, or a period, in case the endpoint left one out. */
const TRUST_LOGS_SECONDS = 3600;

/** What one view leaves for the next. It is only valid along finalized blocks. */
class Memory {
  depositors: readonly Address[] = [];
  snapshots: readonly Snapshot[] = [];
  readonly jobs = new JobList();
  /** The block up to which logs were applied. */
  block: Block | undefined;
  refreshedAt = 0;
  last: { readonly options: string; readonly view: ChainView } | undefined;
}

const unique = (addresses: readonly Address[]): Address[] =>
  [...new Set(addresses.map((it) => addressSchema.parse(it)))].sort();

/** Reads views. Logs only tell it what need not be read again, so it also works where they are limited to one block. */
export class Views {
  readonly #endpoint: Endpoint;
  readonly #setup: Setup;
  readonly #onMissingLog: ConnectOptions['onMissingLog'];
  readonly #challenges: Readonly<Record<'finalized' | 'latest', Challenges>>;
  readonly #inTurn = oneAtATime();
  #memory = new Memory();
  /** The block of the newest finalized view. */
  #final = 0;

  constructor(endpoint: Endpoint, setup: Setup, onMissingLog: ConnectOptions['onMissingLog']) {
    this.#endpoint = endpoint;
    this.#setup = setup;
    this.#onMissingLog = onMissingLog;
    this.#challenges = { finalized: new Challenges(setup), latest: new Challenges(setup) };
  }

  /** A reader of the newest block. @throws ChainError if the endpoint is on another chain, or went back */
  async reader({ at = 'finalized', signal }: ReadOptions): Promise<Reader> {
    const rpc = this.#endpoint.open(signal);
    const { deployment, deployedIn, addresses } = this.#setup;
    const final = this.#final;
    const [, block] = await Promise.all([checkChainId(rpc, deployment.chainId), blockAt(rpc, at)]);
    if (block.number < final)
      throw this.#endpoint.behind(`its ${at} block is ${block.number}, but block ${final} was final before`);
    if (block.number < deployedIn)
      throw new ChainError('Behind', `the contracts are in block ${deployedIn}, which is not final yet; wait for that`);
    return new Reader(rpc, addresses, block);
  }

  async view(options: ViewOptions): Promise<ChainView> {
    if (options.at === 'latest') return this.#read(await this.reader(options), new Memory(), options);
    return this.#inTurn(async () => {
      const reader = await this.reader(options);
      const memory = this.#memory;
      const text = JSON.stringify([options.keys, options.accounts, options.jobs, options.lastJobs]);
      if (memory.last?.options === text && memory.last.view.block.hash === reader.block.hash) return memory.last.view;
      try {
        await this.#advance(reader, memory);
        const view = await this.#read(reader, memory, options);
        // A search for challenges goes on without a new block.
        memory.last = view.jobs.every(hasAllChallenges) ? { options: text, view } : undefined;
        this.#final = reader.block.number;
        return view;
      } catch (error) {
        // Earlier answers of such an endpoint may have been wrong too.
        if (error instanceof ChainError && error.reason === 'BadAnswer') this.#memory = new Memory();
        throw error;
      } finally {
        // Reads that are still under way must not write old values into the memory after the next view has begun.
        reader.close();
      }
    });
  }

  async job(id: number, options: JobOptions): Promise<ChainJob | undefined> {
    if (!Number.isSafeInteger(id) || id < 1) return undefined;
    // Each step has a new block, since nodes drop the state of old ones.
    for (let steps = 1; ; steps++) {
      const job = await this.#job(await this.reader(options), id, options);
      if (job === undefined || options.allChallenges !== true || hasAllChallenges(job)) return job;
      if (steps > stepsForAll(job))
        throw this.#endpoint.badAnswer(`counts challenges of job ${id} that cannot be found`);
    }
  }

  async #job(
    reader: Reader,
    id: number,
    { at = 'finalized', allChallenges }: JobOptions,
  ): Promise<ChainJob | undefined> {
    const [head, depositors, nextPeriod] = await Promise.all([
      readHead(reader, id),
      readDepositors(reader),
      reader.read('jobs', 'nextPeriod', [], record.number),
    ]);
    if (head.job.end === 0) return undefined;
    const onMissingLog = at === 'latest' ? this.#onMissingLog : undefined;
    const job = await readJob(
      { reader, setup: this.#setup, depositors, nextPeriod, onMissingLog },
      head,
      new JobMemory(),
    );
    return (await this.#challenges[at].addTo(reader, [job], allChallenges))[0];
  }

  async #advance({ rpc, block, addresses }: Reader, memory: Memory): Promise<void> {
    const before = memory.block;
    if (before !== undefined && before.hash !== block.hash) {
      if (block.number < before.number) throw this.#endpoint.behind(`block ${before.number} was final before`);
      const blocks = { from: before.number + 1, to: block.number, maxRequests: MAX_LOG_REQUESTS };
      const filter = { address: [addresses.jobs, addresses.storage], topics: [] };
      const [again, isComplete] = await Promise.all([
        blockAt(rpc, before.number),
        searchLogs(rpc, filter, blocks, (logs) => {
          // Each event about a key's part in a job has these two as its first arguments.
          for (const [, id, key] of logs.map(({ topics }) => topics))
            memory.jobs.touch(Number(id), key === undefined ? undefined : `0x${key.slice(-40)}`);
          return false;
        }).catch(ifRefused(false)),
      ]);
      if (again.hash !== before.hash || block.number === before.number)
        throw this.#endpoint.badAnswer(`replaced the finalized block ${before.number}`);
      if (!isComplete || block.time >= memory.refreshedAt + Math.min(TRUST_LOGS_SECONDS, this.#setup.periodSeconds)) {
        memory.jobs.forgetChangeable();
        memory.refreshedAt = block.time;
      }
    }
    if (before === undefined) memory.refreshedAt = block.time;
    memory.block = block;
  }

  async #read(reader: Reader, memory: Memory, options: ViewOptions): Promise<ChainView> {
    const setup = this.#setup;
    const { number, hash, time } = reader.block;
    const period = periodAt(setup, time);
    const [depositors, rules, openedAt, nextPeriod, jobCount] = await Promise.all([
      readDepositors(reader, memory.depositors),
      readRules(reader),
      reader.read('stakes', 'openedAt', [], record.number),
      reader.read('jobs', 'nextPeriod', [], record.number),
      reader.read('jobs', 'jobCount', [], record.number),
    ]);
    memory.depositors = depositors;
    const periods = range(Math.max(nextPeriod, period - STATEMENT_PERIODS), period).filter(
      (it) => openedAt !== 0 && openedAt <= snapshotTime(setup, it),
    );
    const snapshotOf = (it: number) =>
      memory.snapshots.find((known) => known.period === it) ?? readSnapshot(reader, setup, it, depositors);
    const [keys, snapshots] = await Promise.all([
      Promise.all(unique([...depositors, ...(options.keys ?? [])]).map((key) => readKey(reader, setup, key))),
      Promise.all(periods.map(snapshotOf)),
    ]);
    memory.snapshots = snapshots;
    const parties = keys.flatMap(({ deposit }) => (deposit === undefined ? [] : [deposit.owner, deposit.operator]));
    const accounts = unique([...parties, ...(options.accounts ?? [])]).filter((it) => it !== ZERO_ADDRESS);
    const { at = 'finalized' } = options;
    const onMissingLog = at === 'latest' ? this.#onMissingLog : undefined;
    memory.jobs.last = new Set(options.lastJobs);
    const [listed, owed] = await Promise.all([
      memory.jobs.read({ reader, setup, depositors, nextPeriod, onMissingLog }, jobCount, options.jobs ?? []),
      readOwed(reader, accounts),
    ]);
    const jobs = await this.#challenges[at].addTo(reader, listed);
    const { network, contractsRelease, genesis, periodSeconds, unit, hasFixedDeposits, token } = setup;
    const fixed = { network, contractsRelease, genesis, periodSeconds, unit, hasFixedDeposits, token };
    const block = { number, hash, time };
    return { block, ...fixed, period, nextPeriod, openedAt, rules, keys, snapshots, jobs, jobCount, owed };
  }
}
