import { ChainError } from '../errors.ts';
import { keptSeconds } from '../limits.ts';
import { range } from '../rpc/batches.ts';
import type { Address, ChainJob } from '../types.ts';
import { isOver, type JobContext, type JobHead, readHead, readJob } from './job.ts';
import { JobMemory } from './job-memory.ts';

/**
 * Anybody can submit jobs, so a view shows a limited number of each class.
 * - `proven`: validators have worked on it or posted a bond, or the caller asked for it. Spam cannot become that.
 * - `open`: any other that is not closed, or has an offer. Running jobs come first, and then larger budgets.
 * - `closed`: it may still hold a bond. It is read once, and shown only if it does.
 */
const LIMITS = { proven: 1024, open: 128, closed: 16 } as const;
/** So many jobs are looked at in each view, in turns, to find those that were left out and matter now. */
const SWEEP = 100;
const PAGE = 500;
const MAX_NEW_JOBS = 100_000;

const isRecent = ({ reader, setup }: JobContext, closedAt: number): boolean =>
  reader.block.time < closedAt + keptSeconds(setup);

const isBonded = ({ bonds, storage }: ChainJob): boolean =>
  bonds.some(({ state }) => state === 'Held') ||
  (storage?.holdings.some((it) => it.state === 'Open' || it.openChallenges > 0) ?? false);

const isFinished = (context: JobContext, job: ChainJob): boolean =>
  job.closedAt !== 0 &&
  !isBonded(job) &&
  !(job.collected < job.assigned && job.pays.some(({ amount, collected }) => collected < amount)) &&
  !(job.result !== undefined && isRecent(context, job.closedAt)) &&
  (job.storage?.vacant ?? 0) === 0;

/** Chooses and reads the jobs of one view after another. */
export class JobList {
  /** See ViewOptions.lastJobs. */
  last: ReadonlySet<number> = new Set();
  readonly #memories = new Map<number, JobMemory>();
  /** The time of the offer that a job had when it was finished. Only a new offer can revive it. */
  readonly #finished = new Map<number, number>();
  readonly #touched = new Set<number>();
  #chosen: readonly number[] = [];
  #bonded = new Set<number>();
  /** All jobs up to this id were looked at. */
  #seen = 0;
  #swept = 0;

  /** A log named this job, and perhaps a key. */
  touch(id: number, key: Address | undefined): void {
    if (id >= 1 && id <= this.#seen && this.#touched.size < PAGE) this.#touched.add(id);
    if (key !== undefined) this.#memories.get(id)?.forget(key);
  }

  forgetChangeable(): void {
    for (const memory of this.#memories.values()) memory.forget();
  }

  async read(context: JobContext, jobCount: number, asked: readonly number[]): Promise<readonly ChainJob[]> {
    const heads = await this.#choose(context, jobCount, asked);
    for (const id of this.#memories.keys()) if (!this.#chosen.includes(id)) this.#memories.delete(id);
    const jobs = await Promise.all(
      heads.map((head) => {
        const memory = this.#memories.get(head.id) ?? new JobMemory();
        this.#memories.set(head.id, memory);
        return readJob(context, head, memory);
      }),
    );
    for (const job of jobs) if (isFinished(context, job)) this.#finished.set(job.id, job.storage?.offeredAt ?? 0);
    this.#bonded = new Set(jobs.filter(isBonded).map(({ id }) => id));
    return jobs.filter((job) => asked.includes(job.id) || !isFinished(context, job)).sort((a, b) => a.id - b.id);
  }

  async #choose(context: JobContext, jobCount: number, asked: readonly number[]): Promise<readonly JobHead[]> {
    const swept = range(1, Math.min(SWEEP, this.#seen)).map((step) => ((this.#swept + step - 1) % this.#seen) + 1);
    let ids = [...this.#chosen, ...asked, ...this.#touched, ...swept];
    let heads: readonly JobHead[] = [];
    const stopAt = this.#seen + MAX_NEW_JOBS;
    // Progress is kept after each page, so that a long list is read even if each view fails on the way.
    do {
      if (this.#seen >= stopAt) throw new ChainError('Behind', `${this.#seen} of ${jobCount} jobs are read; try again`);
      const last = Math.min(jobCount, this.#seen + PAGE);
      const have = new Set(heads.map(({ id }) => id));
      const page = [...new Set([...ids, ...range(this.#seen + 1, last)])].filter(
        (id) => id >= 1 && id <= jobCount && !have.has(id),
      );
      const read = await Promise.all(page.map((id) => readHead(context.reader, id)));
      if (read.some(({ job }) => job.end === 0))
        throw context.reader.rpc.endpoint.badAnswer('counts jobs that do not exist');
      heads = this.#best(context, [...heads, ...read], asked);
      this.#chosen = heads.map(({ id }) => id);
      this.#seen = last;
      ids = [];
    } while (this.#seen < jobCount);
    this.#touched.clear();
    this.#swept = swept.at(-1) ?? 0;
    return heads;
  }

  #best(context: JobContext, heads: readonly JobHead[], asked: readonly number[]): readonly JobHead[] {
    const classOf = ({ id, job, offer, canBeHeld }: JobHead): keyof typeof LIMITS | undefined => {
      if (asked.includes(id) || this.#bonded.has(id)) return 'proven';
      if (this.#finished.get(id) === offer.offeredAt) return undefined;
      const isLive = job.closedAt === 0 || offer.offeredAt !== 0 || isRecent(context, job.closedAt);
      if (canBeHeld || job.collected < job.assigned || (isLive && job.earned > 0n)) return 'proven';
      return isLive ? 'open' : 'closed';
    };
    const late = ({ id, job }: JobHead): number => (isOver(context, job) ? 2 : Number(this.last.has(id)));
    const sorted = heads.toSorted((a, b) => late(a) - late(b) || Number(b.job.budget - a.job.budget) || a.id - b.id);
    return Object.entries(LIMITS).flatMap(([name, limit]) =>
      sorted.filter((it) => classOf(it) === name).slice(0, limit),
    );
  }
}
