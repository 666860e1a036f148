import type { Accepts } from '../../api/index.ts';
import { type ChainJob, type ChainView, keptSeconds } from '../../market/chain/index.ts';
import { WORK_UNITS } from '../../market/settlement/index.ts';
import type { CharterJob } from '../../network/membership/index.ts';
import type { Match } from './match.ts';
import { minPriceOf, priceOf } from './policy.ts';

export interface CharterJobsOptions {
  readonly view: ChainView;
  readonly accepts: Accepts | undefined;
  /** The uid by which validators know the model of a job; undefined while it has no Model. */
  readonly uidOf: (match: Match) => string | undefined;
  /** The jobs of the recorded charter, if that is about the same deployment. */
  readonly recorded?: readonly CharterJob[];
}

/** The jobs that have a model or a bond, or wait for a higher price, in the order of their ids. See room.ts for which of them fit. */
export function charterJobs(matches: readonly Match[], options: CharterJobsOptions): CharterJob[] {
  // Prices rise only when statements arrive, and an idle network makes none. One such job is enough to get them made.
  const cheap = matches.find(
    ({ job, phase }) => phase === 'Waiting' && job.price < (minPriceOf(job, options.accepts, options.view.token) ?? 0n),
  );
  const listed = matches
    .filter(
      ({ job, model }) => model !== undefined || job === cheap?.job || job.bonds.some(({ state }) => state === 'Held'),
    )
    .map((match) => charterJob(match, options));
  return [...listed, ...vanished(options)].sort((a, b) => a.id - b.id);
}

/** A view leaves out closed jobs once all their tokens have moved. Their results are still kept. */
function vanished({ view, recorded = [] }: CharterJobsOptions): readonly CharterJob[] {
  const { time } = view.block;
  return recorded
    .filter(({ id, model }) => model !== undefined && !view.jobs.some((job) => job.id === id))
    .map((job) => ({
      ...job,
      ...{ bonded: [], isPaused: true, isClosed: true },
      keptUntil: job.keptUntil ?? time + keptSeconds(view),
    }))
    .filter(({ keptUntil }) => time < keptUntil);
}

function charterJob(match: Match, { view, accepts, uidOf }: CharterJobsOptions): CharterJob {
  const { job, phase } = match;
  const { id, specDigest, terms, start, end, result, closedAt } = job;
  const model = uidOf(match);
  const steps = terms.pay === 'gain' && accepts !== undefined ? stepsFor(job, accepts, view) : undefined;
  return {
    id,
    ...(model === undefined ? {} : { model }),
    // Other texts name no peer, and some would be read back changed, so that each block would need a new charter.
    peerId: /^[!-~]{1,128}$/.test(job.peerId) ? job.peerId : '',
    ...{ specDigest, pay: terms.pay, work: terms.work, start, end },
    ...(steps === undefined ? {} : { steps }),
    budget: String(job.budget),
    price: String(job.price),
    maxPrice: String(terms.maxPrice),
    earned: String(job.earned),
    pays: job.pays.map(({ key, amount }) => ({ key, amount: String(amount) })),
    bonded: job.bonds.flatMap(({ key, state }) => (state === 'Held' ? [key] : [])),
    isPaused: phase !== 'Training',
    isClosed: closedAt !== 0,
    ...(closedAt === 0 ? {} : { keptUntil: closedAt + keptSeconds(view) }),
    ...(result && { result: { version: result.version, height: result.height } }),
  };
}

/**
 * The steps that a period's highest pay would buy at `minPrice`. Otherwise a buyer could want little gain, and get the rest for nothing.
 * Steps without gain leave the budget as it is, so each period counts only with its part of it.
 */
function stepsFor({ terms, price, budget }: ChainJob, accepts: Accepts, { token }: ChainView): number | undefined {
  const minPrice = priceOf(accepts.minPrice, token);
  if (minPrice === 0n) return undefined;
  // Owners on release 0.3.0 ignore the budget. Beside them, a key that takes no step would lose its bond.
  const funded = Math.max(1, Number((budget * WORK_UNITS) / BigInt(terms.periods) / minPrice));
  return Math.min(Number((BigInt(terms.work) * price) / minPrice), funded, Number.MAX_SAFE_INTEGER);
}
