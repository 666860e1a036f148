import type { Accepts } from '../../../../src/api/index.ts';
import type { ChainJob, ChainView } from '../../../../src/market/chain/index.ts';
import { encodeJobSpec } from '../../../../src/network/joint/index.ts';
import { type JobsPlan, type JobsWorld, planJobs } from '../../../../src/operator/jobs/plan.ts';
import { aJob, aKey, anAddress, aView, TOKEN } from '../../market/chain/views.ts';

export const ACCEPTS: Accepts = { minPrice: '500', maxWeights: 100_000, maxJobs: 1, hosts: [] };
export const KEYS = [1, 2, 3, 4].map(anAddress);
const SPEC = encodeJobSpec({ data: { source: { builtin: 'digits' } } });

/** A job that the policy accepts. @param price in tokens */
export const job = (id: number, price: number, more: Partial<ChainJob> = {}): ChainJob =>
  aJob({ id, spec: SPEC, price: BigInt(price) * TOKEN, ...more });

/** Bonds of this many of the four keys. */
export const bonded = (keys: number): Pick<ChainJob, 'bonds'> => ({
  bonds: KEYS.slice(0, keys).map((key) => ({ key, payer: key, state: 'Held' })),
});

export const viewOf = (jobs: readonly ChainJob[], more: Partial<ChainView> = {}): ChainView =>
  aView({ keys: KEYS.map((key) => aKey(key)), jobs, ...more });

/** By default, the network has no Models, and the chain has one job. */
export function plan(more: Partial<JobsWorld>): JobsPlan {
  const { models = [] } = more;
  return planJobs({
    network: { namespace: 'test', name: 'flock' },
    view: viewOf([job(1, 600)]),
    accepts: ACCEPTS,
    ourKeys: [],
    models,
    recorded: undefined,
    nowSeconds: 0,
    hasModel: (name) => models.some(({ metadata }) => metadata.name === name),
    ...more,
  });
}
