import { createHash } from 'node:crypto';
import type { Accepts, JobStatus, ModelSpec } from '../../api/index.ts';
import { type Address, type ChainJob, type ChainView, formatAmount, keptSeconds } from '../../market/chain/index.ts';
import {
  commitmentOf,
  expiringPlaces,
  lastingPlaces,
  MAX_SPARE_MODELS,
  type PlacesOptions,
  placeCount,
  ranked,
} from './places.ts';
import { budgetRefusalOf, minPriceOf, offerOf, refusalOf, specOfJob } from './policy.ts';

/** Models of running jobs that have paid, and have lost their place. */
const MAX_DISPLACED_MODELS = 16;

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
  /** A job can have a place and still wait, for example for its price. */
  readonly hasPlace?: boolean;
  /** Present while the job should have a Model. */
  readonly model?: JobModel;
}

export interface MatchOptions extends Pick<PlacesOptions, 'stuck' | 'interrupted'> {
  readonly view: ChainView;
  readonly accepts: Accepts | undefined;
  readonly isJoint?: boolean;
  /** Addresses of our stake keys. Results that they hold for pay are kept. */
  readonly ourKeys?: readonly Address[];
  /** The spec of a job that a newer release has accepted, and this one cannot read. */
  readonly newerSpecOf?: (job: ChainJob) => ModelSpec | undefined;
  /** Jobs that have a Model here. It is kept even if the job has lost its place, since its work can still be paid. */
  readonly present?: ReadonlySet<number>;
}

export const jobModelName = (id: number): string => `job-${id}`;

/** What tells the jobs of a deployment from those of another, which can have the same name. Jobs of older contracts keep their uids. */
export const scopeOf = ({
  network,
  genesis,
  contractsRelease,
}: Pick<ChainView, 'network' | 'genesis' | 'contractsRelease'>): string =>
  contractsRelease === '0.3.0' ? network : `${network}/${genesis}`;

export const jobUid = (id: number, scope: string): string =>
  `job-${id}-${createHash('sha256').update(scope).digest('hex').slice(0, 16)}`;

/**
 * Decides what to do with each job of a view. Which jobs are trained depends on the view and the policy, and not on what was decided
 * before. So owners agree once they have read the same block. Only a job that is stuck at one owner and not at another makes a difference.
 */
export function matchJobs(options: MatchOptions): Match[] {
  const { view } = options;
  const placed = placesOf(options);
  const kept = new Set(keptModels(placed, options));
  return view.jobs.map((job) => {
    const hasPlace = placed.has(job.id);
    const hasModel = hasPlace || kept.has(job);
    const spec = hasModel ? (specOfJob(job) ?? options.newerSpecOf?.(job)) : undefined;
    const model = spec && { name: jobModelName(job.id), uid: jobUid(job.id, scopeOf(view)), spec };
    return { job, hasPlace, ...phaseOf(job, hasPlace, model !== undefined, options), ...(model && { model }) };
  });
}

const hasEnded = ({ closedAt, end, earned, budget }: ChainJob, { period }: ChainView): boolean =>
  closedAt !== 0 || period >= end || earned >= budget;

/**
 * Owners that give places to different jobs refuse each other's statements, and can lose bonds. So the rules of 0.3.0 apply while an owner
 * may run that release. It can neither connect to newer contracts, nor sign an agreement with `minPay`.
 */
const doPlacesExpire = ({ isJoint, view, accepts }: MatchOptions): boolean =>
  isJoint !== true || view.contractsRelease !== '0.3.0' || accepts?.minPay !== undefined;

function whyRefused(job: ChainJob, options: MatchOptions): string | undefined {
  const { accepts, view } = options;
  const ofBudget = accepts && doPlacesExpire(options) ? budgetRefusalOf(job, accepts, view.token) : undefined;
  return refusalOf(job, accepts, view.token) ?? ofBudget;
}

/** The jobs that have one of the places. */
function placesOf(options: MatchOptions): ReadonlySet<number> {
  const { view, accepts } = options;
  if (accepts === undefined || view.openedAt === 0) return new Set();
  const jobs = view.jobs.filter((job) => !hasEnded(job, view) && whyRefused(job, options) === undefined);
  const places = doPlacesExpire(options) ? expiringPlaces : lastingPlaces;
  return new Set(places(jobs, { ...options, accepts }).map(({ id }) => id));
}

/** The jobs that have a Model without a place. Each trial can leave one behind, so the number of those that still run is limited. */
function keptModels(placed: ReadonlySet<number>, options: MatchOptions): readonly ChainJob[] {
  const { view, present, stuck } = options;
  const isCommitted = (job: ChainJob): boolean => commitmentOf(job, view) === 2;
  const isPresent = ({ id }: ChainJob): boolean => present?.has(id) === true;
  const classOf = (job: ChainJob) => {
    const isOver = job.closedAt !== 0 || (hasEnded(job, view) && isPresent(job));
    if (isCommitted(job) && (isOver || !doPlacesExpire(options))) return 'owed';
    return job.assigned > 0n ? 'displaced' : 'spare';
  };
  const jobs = view.jobs.filter(
    (job) => !placed.has(job.id) && (isCommitted(job) || isPresent(job)) && isKept(job, options),
  );
  const { owed = [], displaced = [], spare = [] } = Object.groupBy(jobs, classOf);
  const progress = (job: ChainJob): number => (isCommitted(job) ? 2 : Number(stuck?.has(job.id) !== true));
  return [
    ...owed,
    ...ranked(displaced, ({ assigned }) => assigned).slice(0, MAX_DISPLACED_MODELS),
    ...(doPlacesExpire(options) ? ranked(spare, progress, offerOf) : spare).slice(0, MAX_SPARE_MODELS),
  ];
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
  options: MatchOptions,
): Pick<Match, 'phase' | 'message'> {
  const { view, accepts } = options;
  if (hasEnded(job, view)) return { phase: 'Ended', message: whyEnded(job) };
  const refusal = whyRefused(job, options);
  if (refusal !== undefined) return { phase: hasModel ? 'Paused' : 'Refused', message: refusal };
  const phase = hasModel ? 'Paused' : 'Waiting';
  if (view.openedAt === 0) return { phase, message: 'Nothing can be paid until enough founders have deposited.' };
  const minPrice = minPriceOf(job, accepts, view.token) ?? 0n;
  if (job.price < minPrice) {
    const least = formatAmount(minPrice, view.token.decimals);
    return { phase, message: `Its price is below ${least}. It rises in each period without work.` };
  }
  if (hasPlace) return { phase: 'Training' };
  if (options.stuck?.has(job.id) === true)
    return {
      phase,
      message: 'It has not begun to train in time, and is tried again later. Check that its files can be downloaded.',
    };
  const rule = doPlacesExpire(options)
    ? `It offers ${formatAmount(offerOf(job), view.token.decimals)} tokens in a period.`
    : 'To let better offers displace jobs, upgrade all owners and run murmur network propose --min-pay.';
  return { phase, message: `All ${placeCount(view, accepts)} places (maxJobs) are taken. ${rule}` };
}

function whyEnded({ earned, budget, start, end, terms }: ChainJob): string {
  if (earned >= budget) return 'Its budget is spent.';
  return end < start + terms.periods ? 'It has reached its target, or was cancelled.' : 'Its last period is over.';
}
