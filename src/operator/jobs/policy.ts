import type { Accepts, ModelSpec } from '../../api/index.ts';
import { type ChainJob, type ChainView, formatAmount, parseAmount } from '../../market/chain/index.ts';
import { WORK_UNITS } from '../../market/settlement/index.ts';
import { type VettedJobSpec, vetJobSpec } from '../../network/joint/index.ts';

/** A smaller job would take a place, and earn next to nothing. */
export const MIN_WORK = 100;
/** Prices in a policy have at most this many decimal places. */
const POLICY_DECIMALS = 18;

type Token = ChainView['token'];

/** A price of a policy in the token's smallest unit, rounded up. */
export function priceOf(text: string, { decimals }: Token): bigint {
  const one = 10n ** BigInt(POLICY_DECIMALS);
  return (parseAmount(text, POLICY_DECIMALS) * 10n ** BigInt(decimals) + one - 1n) / one;
}

/** The lowest price at which a job is trained; undefined if the policy has none for its kind of pay. */
export function minPriceOf({ terms }: ChainJob, accepts: Accepts | undefined, token: Token): bigint | undefined {
  const text = terms.pay === 'audits' ? accepts?.minPrice : accepts?.minGainPrice;
  if (text === undefined) return undefined;
  const [price, work] = [priceOf(text, token), BigInt(Math.max(1, terms.work))];
  // A job that wants little work needs a higher price to reach minPay.
  const needed = (priceOf(accepts?.minPay ?? '0', token) * WORK_UNITS + work - 1n) / work;
  return needed > price ? needed : price;
}

export const hasMinPrice = (job: ChainJob, accepts: Accepts, token: Token): boolean =>
  job.price >= (minPriceOf(job, accepts, token) ?? 0n);

/** What a job pays for a period in which all its work is done, as far as its budget covers that. */
export function offerOf({ terms, price, budget }: ChainJob): bigint {
  const cost = (BigInt(terms.work) * price) / WORK_UNITS;
  return cost < budget ? cost : budget;
}

/** Why the budget of a job does not pay for one period; undefined if it does. */
export function budgetRefusalOf({ budget }: ChainJob, { minPay, minPrice }: Accepts, token: Token): string | undefined {
  const needed =
    minPay === undefined ? (priceOf(minPrice, token) * BigInt(MIN_WORK)) / WORK_UNITS : priceOf(minPay, token);
  if (budget >= needed) return undefined;
  const [has, least] = [budget, needed].map((amount) => formatAmount(amount, token.decimals));
  return `Its budget is ${has}, but a period costs at least ${least} (minPay).`;
}

/** A view is matched many times, and reading a spec costs most. */
const vetted = new WeakMap<Uint8Array, Map<string, VettedJobSpec>>();

function vet({ spec, terms: { pay } }: ChainJob, accepts: Accepts | undefined): VettedJobSpec {
  const known = vetted.get(spec) ?? new Map<string, VettedJobSpec>();
  const key = JSON.stringify([pay, accepts?.maxWeights, accepts?.hosts]);
  const result = known.get(key) ?? vetJobSpec(spec, accepts, pay);
  vetted.set(spec, known.set(key, result));
  return result;
}

/** The spec of a job, whatever the policy says; undefined if no network would train it. */
export function specOfJob(job: ChainJob): ModelSpec | undefined {
  const result = vet(job, undefined);
  return 'spec' in result ? result.spec : undefined;
}

/** Why a job cannot be trained under this policy at any price that it can reach; undefined if it can. */
export function refusalOf(job: ChainJob, accepts: Accepts | undefined, token: Token): string | undefined {
  if (accepts === undefined) return 'The network accepts no jobs. Set a policy with accepts.';
  const minPrice = minPriceOf(job, accepts, token);
  const { maxPrice, work } = job.terms;
  if (minPrice === undefined) return 'It pays by gain, and the policy has no minGainPrice.';
  if (maxPrice < minPrice) {
    const [most, least] = [maxPrice, minPrice].map((price) => formatAmount(price, token.decimals));
    return `Its highest price is ${most}, but the lowest that the policy accepts for this work is ${least}.`;
  }
  if (work < MIN_WORK) return `It wants a work of ${work} in each period, but at least ${MIN_WORK} is required.`;
  const result = vet(job, accepts);
  return 'problems' in result ? result.problems.join(' ') : undefined;
}
