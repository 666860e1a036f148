/** The price of work, as in contracts/src/Price.sol and `Jobs.quote`. */

/** A price is for so many units of work. */
export const WORK_UNITS = 1_000_000n;
const MIN_PRICE = 8n;

/** A job in the first period that is not settled. */
export interface PricedJob {
  /** The work that is wanted in each period. */
  readonly wanted: number;
  readonly price: bigint;
  readonly maxPrice: bigint;
  readonly earned: bigint;
  readonly budget: bigint;
}

export interface Quote {
  /** That of the next period. */
  readonly price: bigint;
  /** The most that all pay of the job may add up to. */
  readonly earned: bigint;
  /** What each period adds to that. */
  readonly costs: readonly bigint[];
}

export const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/** @param work of each period, from the first that is not settled, and not beyond the end of the job */
export function quote(job: PricedJob, work: readonly number[]): Quote {
  const wanted = BigInt(job.wanted);
  let { price, earned } = job;
  const costs = work.map(BigInt).map((done) => {
    const cost = smaller((price * smaller(done, wanted)) / WORK_UNITS, job.budget - earned);
    earned += cost;
    price = nextPrice(price, job.maxPrice, wanted, done);
    return cost;
  });
  return { price, earned, costs };
}

function nextPrice(price: bigint, max: bigint, wanted: bigint, work: bigint): bigint {
  if (work < wanted) return smaller(max, price + (price * (wanted - work)) / wanted / 8n);
  const lower = price - (price * smaller(work - wanted, wanted)) / wanted / 8n;
  return lower < MIN_PRICE ? MIN_PRICE : lower;
}
