import { createHash } from 'node:crypto';
import type { Accepts, JobStatus, ModelSpec } from '../../api/index.ts';
import { type Address, type ChainJob, type ChainView, formatAmount, keptSeconds } from '../../chain/index.ts';
import { minPriceOf, refusalOf, specOfJob } from './policy.ts';

/** Models of jobs that have earned nothing and have no place. With more, cheap jobs could fill the volumes. */
const MAX_SPARE_MODELS = 8;
/** A statement lists each key's pay for each job. About 2,000 entries fit into a transaction, and jobs that have just ended need room too. */
const MAX_PAY_ENTRIES = 800;

export interface JobModel {
  readonly name: string;
  /** Names job and deployment. In a joint network, validators know the model by it. */
  readonly uid: string;
  readonly spec: ModelSpec;
}

/** What the network does with a job. */
export interface Match {
  readonly job: ChainJob;
  readonly phase: JobStatus['phase'];
  readonly message?: string;
  /** Present while the job should have a Model. */
  readonly model?: JobModel;
}

export interface MatchOptions {
  readonly view: ChainView;
  readonly accepts: Accepts | undefined;
  /** Addresses of our stake keys. Results that they hold for pay are kept. */
  readonly ourKeys?: readonly Address[];
  /** Jobs that have a Model here. It is kept even if the job has lost its place, since its work can still be paid. */
  readonly present?: ReadonlySet<number>;
  /** Those of them that have not begun to train for a long time. They leave their place to others. */
  readonly stuck?: ReadonlySet<number>;
}

export const jobModelName = (id: number): string => `job-${id}`;
export const jobUid = (id: number, network: string): string =>
  `job-${id}-${createHash('sha256').update(network).digest('hex').slice(0, 16)}`;

/**
 * Decides what to do with each job of a view. Which jobs are trained depends on the view and the policy, and not on what was decided
 * before. So owners agree once they have read the same block. Only a job that is stuck at one owner and not at another makes a difference.
 */
export function matchJobs(options: MatchOptions): Match[] {
  const { view, present = new Set() } = options;
  const placed = placesOf(options);
  let spare = MAX_SPARE_MODELS;
  return view.jobs.map((job) => {
    const isCommitted = commitmentOf(job, view) === 2;
    const isWanted = placed.has(job.id) || isCommitted || present.has(job.id);
    const hasModel = isWanted && isKept(job, options) && (placed.has(job.id) || isCommitted || spare-- > 0);
    const spec = hasModel ? specOfJob(job) : undefined;
    const model = spec && { name: jobModelName(job.id), uid: jobUid(job.id, view.network), spec };
    return { job, ...phaseOf(job, placed.has(job.id), model !== undefined, options), ...(model && { model }) };
  });
}

const hasEnded = ({ closedAt, end, earned, budget }: ChainJob, { period }: ChainView): boolean =>
  closedAt !== 0 || period >= end || earned >= budget;

/** 2: the network has worked on the job, or a third of the weight has promised to. 1: fewer keys have. 0: nobody has. */
function commitmentOf({ earned, result, bonds }: ChainJob, { keys }: ChainView): 0 | 1 | 2 {
  if (earned > 0n || result !== undefined) return 2;
  const weightOf = (of: typeof keys): number => of.reduce((sum, { deposit }) => sum + (deposit?.weight ?? 0), 0);
  const bonded = weightOf(keys.filter(({ key }) => bonds.some((bond) => bond.key === key && bond.state !== 'Lost')));
  return bonded === 0 ? 0 : 3 * bonded > weightOf(keys) ? 2 : 1;
}

const ORDERS: Readonly<Record<ChainView['rules']['order'], (job: ChainJob) => bigint>> = {
  HighestPrice: ({ price }) => price,
  LargestBudget: ({ budget }) => budget,
  Oldest: () => 0n,
};

/** `maxJobs`, or fewer in a large network. */
function placeCount({ keys }: ChainView, accepts: Accepts | undefined): number {
  const paid = keys.filter(({ deposit }) => deposit?.state === 'Active' || deposit?.state === 'Leaving').length;
  return Math.min(accepts?.maxJobs ?? 0, Math.max(1, Math.floor(MAX_PAY_ENTRIES / Math.max(1, paid))));
}

/** The jobs that have one of the places. */
function placesOf({ view, accepts, stuck }: MatchOptions): ReadonlySet<number> {
  if (accepts === undefined || view.openedAt === 0) return new Set();
  const rank = ORDERS[view.rules.order];
  const candidates = view.jobs
    .filter((job) => !hasEnded(job, view) && refusalOf(job, accepts, view.token) === undefined)
    .map((job) => ({ job, commitment: commitmentOf(job, view) }))
    .filter(({ job, commitment }) => commitment > 0 || job.price >= (minPriceOf(job, accepts, view.token) ?? 0n))
    .sort((a, b) => b.commitment - a.commitment || Number(rank(b.job) - rank(a.job)) || a.job.id - b.job.id);
  const placed = new Set<number>();
  let [free, spare] = [placeCount(view, accepts), MAX_SPARE_MODELS];
  for (const { job, commitment } of candidates) {
    // One owner must not be able to add places by posting bonds, or to block them with jobs that cannot be trained.
    if (free <= 0 && commitment < 2) break;
    placed.add(job.id);
    if (commitment === 2 || stuck?.has(job.id) !== true || spare-- <= 0) free--;
  }
  return placed;
}

function isKept({ closedAt, result, storage }: ChainJob, { view, ourKeys = [] }: MatchOptions): boolean {
  const { time } = view.block;
  if (closedAt === 0 || time < closedAt + keptSeconds(view)) return true;
  if (result === undefined || storage === undefined) return false;
  return storage.holdings.some(({ key, state }) => state === 'Open' && ourKeys.includes(key));
}

function phaseOf(
  job: ChainJob,
  hasPlace: boolean,
  hasModel: boolean,
  { view, accepts }: MatchOptions,
): Pick<Match, 'phase' | 'message'> {
  if (hasEnded(job, view)) return { phase: 'Ended', message: whyEnded(job) };
  const refusal = refusalOf(job, accepts, view.token);
  if (refusal !== undefined) return { phase: hasModel ? 'Paused' : 'Refused', message: refusal };
  const phase = hasModel ? 'Paused' : 'Waiting';
  if (view.openedAt === 0) return { phase, message: 'Nothing can be paid until enough founders have deposited.' };
  const minPrice = minPriceOf(job, accepts, view.token) ?? 0n;
  if (job.price < minPrice) {
    const least = formatAmount(minPrice, view.token.decimals);
    return { phase, message: `Its price is below ${least}. It rises in each period without work.` };
  }
  if (hasPlace) return { phase: 'Training' };
  return { phase, message: `All ${placeCount(view, accepts)} places (maxJobs) are taken.` };
}

function whyEnded({ earned, budget, start, end, terms }: ChainJob): string {
  if (earned >= budget) return 'Its budget is spent.';
  return end < start + terms.periods ? 'It has reached its target, or was cancelled.' : 'Its last period is over.';
}
