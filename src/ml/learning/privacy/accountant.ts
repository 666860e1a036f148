/**
 * The privacy of DP-SGD, by Rényi differential privacy (RDP) of the Poisson subsampled Gaussian mechanism (Mironov, Talwar and Zhang
 * 2019). Orders and bounds are those of `RdpAccountant` in Google's dp-accounting. Pure.
 */

const ORDERS: readonly number[] = [
  ...Array.from({ length: 99 }, (_, i) => 1 + (i + 1) / 10),
  ...Array.from({ length: 53 }, (_, i) => 11 + i),
  ...[128, 256, 512, 1024],
];
/** A fractional order whose series needs more terms is left out, which can only raise epsilon. */
const MAX_TERMS = 1000;
/** The series ends at terms that are e^30 times smaller than its sum. */
const NEGLIGIBLE = 30;
/** Noise multipliers are multiples of 1 / this, so that they can be shown exactly. */
const RESOLUTION = 1000;

/** Steps of DP-SGD. */
export interface Mechanism {
  /** Probability that a row takes part in a step; above 0 and at most 1. */
  readonly samplingRate: number;
  /** Standard deviation of the noise, divided by the clipping norm. */
  readonly noiseMultiplier: number;
  readonly delta: number;
}

/** The RDP of one step, at each order. That of several steps is the sum, also with other noise or other rates. */
export const costOf = ({ samplingRate, noiseMultiplier }: Omit<Mechanism, 'delta'>): readonly number[] =>
  ORDERS.map((order) => rdpOf(samplingRate, noiseMultiplier, order));

/** Epsilon of several runs on the same rows. It is cheap. */
export function epsilonOfRuns(
  runs: readonly { readonly cost: readonly number[]; readonly steps: number }[],
  delta: number,
): number {
  const taken = runs.filter(({ steps }) => steps > 0);
  if (taken.length === 0) return 0;
  const rdpAt = (i: number): number => taken.reduce((sum, { cost, steps }) => sum + steps * (cost[i] as number), 0);
  return Math.max(0, Math.min(...ORDERS.map((order, i) => epsilonOf(rdpAt(i), order, delta))));
}

/** The least noise multiplier with which the steps cost at most `epsilon`. @throws RangeError if there is none */
export function noiseMultiplierFor(
  { epsilon, steps }: { readonly epsilon: number; readonly steps: number },
  { samplingRate, delta }: Omit<Mechanism, 'noiseMultiplier'>,
): number {
  // High orders come first: they are exact sums, and fail or pass without a long series.
  const orders = ORDERS.toReversed();
  const isEnough = (units: number): boolean =>
    orders.some(
      (order) =>
        epsilonOf(0, order, delta) <= epsilon &&
        epsilonOf(steps * rdpOf(samplingRate, units / RESOLUTION, order), order, delta) <= epsilon,
    );
  let [low, high] = [0, RESOLUTION];
  while (!isEnough(high)) {
    if (high > 2 ** 40) throw new RangeError(`No noise gives epsilon ${epsilon} at delta ${delta}. Raise epsilon.`);
    [low, high] = [high, 2 * high];
  }
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (isEnough(middle)) high = middle;
    else low = middle;
  }
  return high / RESOLUTION;
}

/** Converts RDP to (epsilon, delta): Canonne, Kamath and Steinke 2020, proposition 12. */
const epsilonOf = (rdp: number, order: number, delta: number): number =>
  rdp + Math.log1p(-1 / order) - Math.log(delta * order) / (order - 1);

/** RDP of one step. */
function rdpOf(q: number, sigma: number, order: number): number {
  if (q === 1) return order / (2 * sigma ** 2);
  const logMoment = Number.isInteger(order) ? wholeMoment(q, sigma, order) : fractionalMoment(q, sigma, order);
  return Math.max(0, logMoment) / (order - 1);
}

/** Logarithm of the term of the binomial expansion with the power `i`, without its coefficient. */
const logTerm = (q: number, sigma: number, order: number, i: number): number =>
  i * Math.log(q) + (order - i) * Math.log1p(-q) + (i * i - i) / (2 * sigma ** 2);

function wholeMoment(q: number, sigma: number, order: number): number {
  let [sum, logBinomial] = [Number.NEGATIVE_INFINITY, 0];
  for (let i = 0; i <= order; i++) {
    sum = logAdd(sum, logBinomial + logTerm(q, sigma, order, i));
    logBinomial += Math.log((order - i) / (i + 1));
  }
  return sum;
}

/** Section 3.3 of the paper: two series, for the integrals below and above `split`. Taking all terms as positive gives an upper bound. */
function fractionalMoment(q: number, sigma: number, order: number): number {
  const split = sigma ** 2 * Math.log(1 / q - 1) + 0.5;
  let [sum, logBinomial] = [Number.NEGATIVE_INFINITY, 0];
  let [lastBelow, lastAbove] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (let i = 0; i < MAX_TERMS; i++) {
    const below = logBinomial + logTerm(q, sigma, order, i) + logNormalTail((i - split) / sigma);
    const above = logBinomial + logTerm(q, sigma, order, order - i) + logNormalTail((split - order + i) / sigma);
    sum = logAdd(sum, logAdd(below, above));
    if (below < lastBelow && above < lastAbove && Math.max(below, above) < sum - NEGLIGIBLE) return sum;
    [lastBelow, lastAbove] = [below, above];
    logBinomial += Math.log(Math.abs(order - i) / (i + 1));
  }
  return Number.POSITIVE_INFINITY;
}

/** log(e^a + e^b) */
function logAdd(a: number, b: number): number {
  const [low, high] = a < b ? [a, b] : [b, a];
  return low === Number.NEGATIVE_INFINITY ? high : high + Math.log1p(Math.exp(low - high));
}

/** Logarithm of the probability that a standard normal variable is above `x`, to nearly all digits: moments differ from 1 by little. */
function logNormalTail(x: number): number {
  if (x < 0) return Math.log1p(-Math.exp(logNormalTail(-x)));
  const logDensity = -(x * x + Math.log(2 * Math.PI)) / 2;
  if (x < 2.5) {
    let sum = 0;
    for (let term = x, n = 3; sum + term !== sum; term *= (x * x) / n, n += 2) sum += term;
    return Math.log(0.5 - Math.exp(logDensity) * sum);
  }
  // Laplace's continued fraction, which converges faster for larger x.
  let fraction = x;
  for (let n = Math.ceil(8 + 500 / (x * x)); n > 0; n--) fraction = x + n / fraction;
  return logDensity - Math.log(fraction);
}
