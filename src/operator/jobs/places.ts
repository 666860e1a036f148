import { createHash } from 'node:crypto';
import type { Accepts } from '../../api/index.ts';
import type { ChainJob, ChainView } from '../../market/chain/index.ts';
import { hasMinPrice, offerOf } from './policy.ts';

/**
 * Which jobs are trained (docs/adr/0048-places.md). An offer costs nothing if the job cannot be trained, so it only wins a free place or a
 * trial. Places are kept by what jobs have paid.
 */

/** So many stuck jobs keep trying at a time. With more, their Models could fill the volumes. */
export const MAX_SPARE_MODELS = 8;
/** If more are stuck, they take turns of this length. */
const SPARE_TURN_SECONDS = 3600;
/** A new job lets so many later ones go first in vain. After that, their offers no longer count against it. */
const MAX_OVERTAKERS = 8;
/** A job should begin to train within this time. */
export const STUCK_SECONDS = 600;
/** A statement lists each key's pay for each job. About 2,000 entries fit into a transaction, and jobs that have just ended need room too. */
const MAX_PAY_ENTRIES = 800;
/** A trial lasts a period for so many keys, since the next statements repeat the pay of each job that had one. */
const KEYS_PER_TRIAL_PERIOD = 50;
/** A trial needs an offer of more than this many times what a place brings, so that similar jobs do not interrupt each other. */
const OUTBID_FACTOR = 2n;
/** Until one of two jobs is so many periods old, their offers are compared, since neither could pay yet. */
const PATIENCE_PERIODS = 2;

export interface PlacesOptions {
  readonly view: ChainView;
  readonly accepts: Accepts;
  /** Jobs that had their chance and have not begun to train, also ended ones. They leave their place to others. */
  readonly stuck?: ReadonlySet<number> | undefined;
  /** Jobs that have lost a place before they were trained or stuck, also ended ones. */
  readonly interrupted?: ReadonlyMap<number, unknown> | undefined;
}

type Rank = (job: ChainJob) => bigint | number;

/** The highest first, by the first rank that differs, and then the oldest. */
export const ranked = (jobs: readonly ChainJob[], ...ranks: readonly Rank[]): ChainJob[] =>
  jobs
    .map((job) => ({ job, values: ranks.map((rank) => BigInt(rank(job))) }))
    .sort((a, b) => Number(b.values.map((one, at) => one - (a.values[at] ?? 0n)).find(Boolean) ?? a.job.id - b.job.id))
    .map(({ job }) => job);

const hasWork = ({ earned, result }: ChainJob): boolean => earned > 0n || result !== undefined;

/** 2: the network has worked on the job, or a third of the weight has promised to. 1: fewer keys have. 0: nobody has. */
export function commitmentOf(job: ChainJob, { keys }: ChainView): 0 | 1 | 2 {
  if (hasWork(job)) return 2;
  const weightOf = (of: typeof keys): number => of.reduce((sum, { deposit }) => sum + (deposit?.weight ?? 0), 0);
  const bonded = weightOf(keys.filter(({ key }) => job.bonds.some((one) => one.key === key && one.state !== 'Lost')));
  return bonded === 0 ? 0 : 3 * bonded > weightOf(keys) ? 2 : 1;
}

const paidKeys = ({ keys }: ChainView): number =>
  keys.filter(({ deposit }) => deposit?.state === 'Active' || deposit?.state === 'Leaving').length;

/** `maxJobs`, or fewer in a large network. */
export const placeCount = (view: ChainView, accepts: Accepts | undefined): number =>
  Math.min(accepts?.maxJobs ?? 0, Math.max(1, Math.floor(MAX_PAY_ENTRIES / Math.max(1, paidKeys(view)))));

/** What keys got from a job in a period, on average since its start, and no more than it offers now. */
function paidRate(job: ChainJob, { nextPeriod }: ChainView): bigint {
  const [paid, offer] = [job.assigned / BigInt(Math.max(1, nextPeriod - job.start)), offerOf(job)];
  return paid < offer ? paid : offer;
}

/** The offer of a job that has been trained counts only as far as it has paid. */
const bidOf = (job: ChainJob): bigint => (hasWork(job) && job.assigned < offerOf(job) ? job.assigned : offerOf(job));

/** The order that governance has set. */
const orderOf = ({ rules }: ChainView, HighestPrice: Rank): Rank =>
  ({ HighestPrice, LargestBudget: ({ budget }: ChainJob) => budget, Oldest: () => 0 })[rules.order];

/** The jobs that have a place, or the trial. @param jobs those that run and are not refused */
export function expiringPlaces(jobs: readonly ChainJob[], options: PlacesOptions): readonly ChainJob[] {
  const { view, accepts } = options;
  const commitment: Rank = (job) => commitmentOf(job, view);
  const merits: readonly Rank[] = [(job) => paidRate(job, view), commitment];
  const order = orderOf(view, offerOf);
  const byOffer = ranked(candidatesOf(jobs, options), ...merits, order);
  const count = placeCount(view, accepts);
  // Owners can differ in what is stuck, so the trial does not depend on it.
  const trial = trialOf(byOffer.slice(0, count), byOffer.slice(count), options);
  const queue = ranked(byOffer, ...merits, seniorityOf(options), order);
  const { stuck = [], others = [] } = Object.groupBy(queue, (job) => (isStuck(job, options) ? 'stuck' : 'others'));
  if (stuck.length <= MAX_SPARE_MODELS) return [...firstOf(queue, options), ...trial];
  // All owners draw the same ones, since a job is trained only while two have loaded it.
  const turn = Math.floor(view.block.time / SPARE_TURN_SECONDS);
  const trying = ranked(stuck, (job) => lotOf(job, turn, view)).slice(0, MAX_SPARE_MODELS);
  return [...others.slice(0, count), ...trying, ...trial];
}

/** Ids grow with time. If the jobs 5 to 13 had a place in vain, the new jobs 3 and 4 come before all later ones, and in this order. */
function seniorityOf({ stuck = new Set(), interrupted = new Map(), view }: PlacesOptions): Rank {
  const overtaker = [...stuck, ...interrupted.keys()].sort((a, b) => b - a)[MAX_OVERTAKERS] ?? 0;
  return (job) => (commitmentOf(job, view) === 2 ? 0 : Math.max(0, overtaker - job.id));
}

/** One owner must not be able to block a place with a bond for a job that cannot be trained. */
const isStuck = (job: ChainJob, { stuck, view }: PlacesOptions): boolean =>
  stuck?.has(job.id) === true && commitmentOf(job, view) !== 2;

const lotOf = ({ id }: ChainJob, turn: number, { network }: ChainView): bigint =>
  createHash('sha256').update(`${network} ${turn} ${id}`).digest().readBigUInt64BE();

/** The places as release 0.3.0 gives them: a job keeps its place until it ends. */
export function lastingPlaces(jobs: readonly ChainJob[], options: PlacesOptions): readonly ChainJob[] {
  const commitment: Rank = (job) => commitmentOf(job, options.view);
  const order = orderOf(options.view, ({ price }) => price);
  const queue = ranked(candidatesOf(jobs, options), commitment, order);
  return [...firstOf(queue, options), ...queue.filter((job) => commitment(job) === 2)];
}

const candidatesOf = (jobs: readonly ChainJob[], { view, accepts }: PlacesOptions): readonly ChainJob[] =>
  jobs.filter((job) => commitmentOf(job, view) > 0 || hasMinPrice(job, accepts, view.token));

function* firstOf(queue: readonly ChainJob[], options: PlacesOptions): Iterable<ChainJob> {
  let [free, spare] = [placeCount(options.view, options.accepts), MAX_SPARE_MODELS];
  for (const job of queue) {
    if (free <= 0) return;
    yield job;
    if (!isStuck(job, options) || spare-- <= 0) free--;
  }
}

/** At most one of the waiting jobs. They draw lots, so that a high offer that is never paid cannot keep the trial. */
function trialOf(placed: readonly ChainJob[], waiting: readonly ChainJob[], options: PlacesOptions): ChainJob[] {
  const { view, accepts } = options;
  const outbids = (job: ChainJob, other: ChainJob): boolean => {
    const isBelieved = view.period < Math.min(job.start, other.start) + PATIENCE_PERIODS;
    return bidOf(job) > OUTBID_FACTOR * (isBelieved ? offerOf(other) : paidRate(other, view));
  };
  const hasBegun = (job: ChainJob): boolean => !hasWork(job) && commitmentOf(job, view) === 2;
  const contenders = waiting
    .filter((job) => hasMinPrice(job, accepts, view.token))
    .filter((job) => hasBegun(job) || placed.some((other) => outbids(job, other)));
  const periods = Math.ceil(Math.max(STUCK_SECONDS / view.periodSeconds, paidKeys(view) / KEYS_PER_TRIAL_PERIOD));
  const turn = Math.floor(view.period / periods);
  // Chances grow with the bid, so that many small jobs count no more than one large one.
  const priority: Rank = (job) => (bidOf(job) << 64n) / (lotOf(job, turn, view) + 1n);
  return ranked(contenders, priority).slice(0, 1);
}
