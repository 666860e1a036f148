/** The third of three owners tries to find the rows and the weights of the others, from the totals and its own part. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { normal } from '../../../../../../bench/common-rounds/network.ts';
import { seeded } from '../../../../../../src/lib/base/index.ts';
import { scaleOf } from '../../../../../../src/validator/learn/loops/common-rounds/masked/change.ts';
import {
  Dither,
  gridsOf,
  NOTHING_SURVEYED,
  type Survey,
  surveyed,
} from '../../../../../../src/validator/learn/loops/common-rounds/masked/dither.ts';
import { LossNoise } from '../../../../../../src/validator/learn/loops/common-rounds/masked/loss-noise.ts';
import {
  decodeWide,
  numberOf,
  wordsOf,
} from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
import { betterThan } from '../../../../../../src/validator/learn/measuring/better-loss.ts';
import { ownersOf, Simulation } from '../simulation.ts';

const WEIGHTS = 2000;
const stepAt = (x: number, bits: number): number => 2 ** (Math.floor(Math.log2(Math.abs(x))) - bits + 1);
const rounded = (x: number, bits: number): number => Math.round(x / stepAt(x, bits)) * stepAt(x, bits);
const modulo = (a: number, m: number): number => ((a % m) + m) % m;

/** Gives the smallest whole numbers with a * k + b * l = t. */
function solver(a: number, b: number): (t: number) => readonly number[] | undefined {
  let [g, next, x, nextX] = [a, b, 1, 0];
  while (next !== 0) [g, next, x, nextX] = [next, g % next, nextX, x - Math.floor(g / next) * nextX];
  const period = b / g;
  return (t) => {
    if (t % g !== 0) return undefined;
    const [first, middle] = [modulo(modulo(t / g, period) * x, period), (t * a) / (a * a + b * b)];
    const k = first + period * Math.round((middle - first) / period);
    return [k, (t - a * k) / b];
  };
}

interface Case {
  readonly rows: readonly [number, number, number];
  /** Those of the significand. */
  readonly bits: number;
  readonly around: number;
  readonly change: number;
}

/** @param trained those of the two others. The curious owner changes nothing and has the loss 0, so it need not subtract its part. */
async function oneRound(
  rows: readonly number[],
  first: Float32Array,
  trained: readonly Float32Array[],
  losses = [1, 1],
) {
  const simulation = new Simulation(3, { rounds: 1, learning: { secureSum: true } });
  simulation.fleet = ownersOf(['north', 'south', 'curious']);
  const totals: Int32Array[][] = [[], [], []];
  for (const [at, node] of simulation.nodes.entries()) {
    Object.assign(node, { first, rows: rows[at], lossOf: () => losses[at] ?? 0, trained: trained[at] ?? first });
    node.forgeItem = (item, { round, item: wanted }, to) => {
      if (wanted.kind === 'total' && to === '2') totals[round]![wanted.of] = wordsOf(item.slice());
      return item;
    };
  }
  simulation.start(...simulation.nodes);
  await simulation.until(simulation.isOver);
  const result = simulation.nodes[0]!.weights;
  for (const node of simulation.nodes) node.stop();
  const small = decodeWide(totals[1]![0]!);
  const all = numberOf(small[0]!);
  return {
    result,
    /** The sum of rows times change. */
    changeAt: (at: number): number => totals[1]![1]![at]! / scaleOf(small.at(-1)!),
    meanAt: (at: number): number => rows.reduce((sum, own, who) => sum + (own * (trained[who] ?? first)[at]!) / all, 0),
    /** The sum of rows times loss. */
    loss: numberOf(decodeWide(totals[2]![0]!)[1]!),
  };
}

function withoutDither(): void {
  const spies = [
    vi.spyOn(Dither.prototype, 'wordsAt').mockImplementation((_, bytes) => new Int32Array(bytes / 4)),
    vi.spyOn(LossNoise.prototype, 'addedTo').mockImplementation((losses) => losses),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

/** Tries all pairs. @returns the one whose sum by rows is nearest to the total */
function nearestPair(rows: readonly number[], candidates: readonly (readonly number[])[], total: number): number[] {
  let best = { miss: Number.POSITIVE_INFINITY, pair: [0, 0] };
  for (const a of candidates[0]!)
    for (const b of candidates[1]!) {
      const miss = Math.abs(rows[0]! * a + rows[1]! * b - total);
      if (miss < best.miss) best = { miss, pair: [a, b] };
    }
  return best.pair;
}

/** @returns the share of the weights for which it finds both values, even if it is told the rows */
async function separated(given: Case): Promise<{ readonly share: number; readonly error: number }> {
  const { rows, bits, around, change } = given;
  const random = seeded(1);
  const first = Float32Array.from({ length: WEIGHTS }, () => around * (1.1 + 0.5 * random()));
  const trained = [0, 1].map(() => first.map((one) => rounded(one + change * normal(random), bits)));
  const { result, changeAt, meanAt } = await oneRound(rows, first, trained);
  const solve = solver(rows[0], rows[1]);
  const found = Array.from(first).filter((base, at) => {
    const [near, step] = [rounded(base, bits), stepAt(base, bits)];
    const steps = solve(Math.round((changeAt(at) + (rows[0] + rows[1]) * (base - near)) / step));
    return steps?.every((k, who) => near + k * step === trained[who]![at]);
  });
  const errors = result.map((one, at) => Math.abs(one - meanAt(at)) / stepAt(meanAt(at), bits));
  return { share: found.length / WEIGHTS, error: Math.max(...errors) };
}

describe.each<[string, Case]>([
  ['bfloat16', { rows: [613, 920, 750], bits: 8, around: 0.016, change: 5e-4 }],
  ['bfloat16 and very unequal rows', { rows: [31, 20_000, 400], bits: 8, around: 0.016, change: 2e-4 }],
  ['float16', { rows: [613, 920, 750], bits: 11, around: 0.016, change: 2e-4 }],
  ['float32 near 1', { rows: [7919, 12_345, 9000], bits: 24, around: 1, change: 1e-5 }],
  ['float32 that a liar has shifted', { rows: [613, 920, 750], bits: 24, around: 16_384, change: 0.02 }],
])('a secure sum of %s', (_, given) => {
  it('cannot be split into its parts, and is the mean within one step of that type', async () => {
    const { share, error } = await separated(given);
    expect(share).toBeLessThan(0.05);
    expect(error).toBeLessThan(1);
  });

  it('could be without its dither', async () => {
    withoutDither();
    expect((await separated(given)).share).toBeGreaterThan(0.9);
  });
});

const ROWS = [613, 920, 750];
const E4M3 = { bits: 4, least: 2 ** -9 };
const E5M2 = { bits: 3, least: 2 ** -16 };
const stepIn = ({ bits, least }: typeof E4M3, x: number): number => Math.max(least, stepAt(x, bits));
const roundedIn = (type: typeof E4M3, x: number): number => Math.round(x / stepIn(type, x)) * stepIn(type, x);

interface Coarse {
  /** The spread of the weights. */
  readonly size: number;
  readonly step: (x: number) => number;
  /** The nearest number that an owner can send. */
  readonly send: (x: number, who: number) => number;
  readonly rows?: readonly number[];
}

/** As `separated`, by trying all values that a weight can have reached, each of which is about as likely. */
async function separatedByTrying({ size, step, send, rows = ROWS }: Coarse) {
  const random = seeded(3);
  const first = Float32Array.from({ length: WEIGHTS }, () => size * normal(random));
  const moved = (base: number, by: number, who: number): number => Math.fround(send(base + 3 * by * step(base), who));
  const ways = Array.from({ length: 41 }, (_, at) => at / 20 - 1);
  const trained = [0, 1].map((who) => first.map((base) => moved(base, ways[Math.floor(41 * random())]!, who)));
  const { result, changeAt, meanAt } = await oneRound(rows, first, trained);
  const found = Array.from(first).filter((base, at) => {
    const candidates = [0, 1].map((who) => [...new Set(ways.map((by) => moved(base, by, who) - base))]);
    return nearestPair(rows, candidates, changeAt(at)).every((change, who) => change === trained[who]![at]! - base);
  });
  const errors = result.map(
    (one, at) => Math.abs(one - meanAt(at)) / Math.max(...trained.map((own) => step(own[at]!))),
  );
  return { share: found.length / WEIGHTS, error: Math.max(...errors) };
}

const ofType = (type: typeof E4M3, size: number, scales = [1, 1]): Coarse => ({
  size,
  step: (x) => Math.max(...scales.map((scale) => scale * stepIn(type, x / scale))),
  send: (x, who) => scales[who]! * roundedIn(type, x / scales[who]!),
});

describe.each<[string, Coarse]>([
  ['e4m3', ofType(E4M3, 1)],
  ['e4m3 with mostly subnormal numbers', ofType(E4M3, 0.02)],
  ['e4m3 and very unequal rows', { ...ofType(E4M3, 1), rows: [31, 20_000, 400] }],
  ['e5m2', ofType(E5M2, 0.02)],
  ['e4m3 times a scale of each owner', ofType(E4M3, 0.02, [1.91e-4, 2.13e-4])],
  ['e5m2 times a scale of each owner', ofType(E5M2, 0.02, [1.91e-4, 2.13e-4])],
])('a secure sum of %s', (_, given) => {
  // Each owner has about seven values to choose from, so even an unweighted sum would tell a fourth of the pairs.
  it('tells no more pairs than a plain sum would, and is the mean within half a step', async () => {
    const { share, error } = await separatedByTrying(given);
    expect(share).toBeLessThan(0.27);
    expect(error).toBeLessThan(0.5);
  });

  it('could be split without its dither', async () => {
    withoutDither();
    expect((await separatedByTrying(given)).share).toBeGreaterThan(0.9);
  });
});

describe.each([
  ['counts', 1, 30],
  ['medians', 1 / 2, 100],
  ['shares of 256 rows', 1 / 256, 0.02],
  ['shares of 90 rows', 1 / 90, 0.05],
])('a secure sum of %s', (_, step, size) => {
  it('stays exact, and so can be split, as the manual says', async () => {
    const { share, error } = await separatedByTrying({
      size,
      step: () => step,
      send: (x) => step * Math.round(x / step),
    });
    expect(error).toBeLessThan(1e-3);
    expect(share).toBeGreaterThan(0.9);
  });
});

describe.each<[string, (k: number, who: number) => number]>([
  ['accuracies', (k, who) => ([340, 520][who]! + k) / [409, 613][who]!],
  ['accuracies in float32', (k, who) => Math.fround(([340, 520][who]! + k) / [409, 613][who]!)],
  ['losses in float16', (k, who) => ([1500, 1700][who]! + k) / 2048],
])('a secure sum of %s', (_, figureOf) => {
  const [RUNS, SPREAD] = [12, 60];

  async function separatedFigures(): Promise<{ readonly found: number; readonly error: number }> {
    const random = seeded(4);
    const candidates = [0, 1].map((who) => Array.from({ length: SPREAD }, (_, k) => figureOf(k, who)));
    let [found, error] = [0, 0];
    for (let run = 0; run < RUNS; run++) {
      const losses = candidates.map((own) => own[Math.floor(SPREAD * random())]!);
      const { loss } = await oneRound(ROWS, new Float32Array(8), [], losses);
      found += Number(nearestPair(ROWS, candidates, loss).every((one, who) => one === losses[who]));
      error = Math.max(error, Math.abs(loss / (ROWS[0]! * losses[0]! + ROWS[1]! * losses[1]!) - 1));
    }
    return { found, error };
  }

  it('cannot be split, and is the mean within 0.05 %', async () => {
    const { found, error } = await separatedFigures();
    expect(found).toBeLessThan(7);
    expect(error).toBeLessThan(5e-4);
  });

  it('could be without its noise', async () => {
    withoutDither();
    expect((await separatedFigures()).found).toBeGreaterThan(10);
  });
});

describe('the noise of losses', () => {
  const noise = new LossNoise(new Uint8Array(32).fill(7));
  const noisy = (result: number, areMetrics = false): number => noise.addedTo({ result, rival: 1 }, areMetrics).result;

  it('is the same for the same figure, so that many rounds do not average it out', () => {
    const { result, rival } = noise.addedTo({ result: 0.85, rival: 0.85 }, false);
    expect([result === 0.85, rival, noisy(0.85)]).toEqual([false, result, result]);
  });

  it('is added to each metric, and to no loss that has all its digits', () => {
    expect([noisy(Math.LN2) === Math.LN2, noisy(Math.LN2, true) === Math.LN2]).toEqual([true, false]);
  });

  it.each([1, -1])('makes no worse figure of the sign %i a gain, and takes no accuracy beyond 1', (sign) => {
    for (let k = 99_000; k < 100_000; k++) {
      const [better, worse] = [k, k + 1].map((one) => (sign * one) / 100_000).sort((a, b) => a - b) as [number, number];
      expect(noisy(worse, true)).toBeGreaterThan(betterThan(noisy(better, true)));
      expect(Math.abs(noisy(worse, true))).toBeLessThanOrEqual(1);
    }
  });
});

describe('the type of a tensor', () => {
  const random = seeded(2);
  const surveyOf = (length: number, draw: () => number) =>
    surveyed(NOTHING_SURVEYED, Float32Array.from({ length }, draw));
  const bitsOf = (...surveys: Survey[]) => gridsOf(surveys, true).map(({ share }) => 1 - Math.log2(share));
  const multiples = (step: number, count: number) => surveyOf(500, () => step * Math.floor(count * random()));
  const roundedTo = (bits: number, size: number) => surveyOf(100, () => rounded(size * normal(random), bits));

  it('is float32 for counts, medians and shares, though they fit a narrow one', () => {
    const exact = [multiples(1, 256), multiples(1 / 2, 256), multiples(1 / 8, 2048), multiples(1 / 256, 256)];
    expect(
      bitsOf(
        ...exact,
        surveyOf(100, () => 100.5),
      ),
    ).toEqual([24, 24, 24, 24, 24]);
  });

  it.each([8, 11])('has %i bits for weights of any size that were rounded to them', (bits) => {
    for (const size of [0.001, 0.1, 1, 10]) expect(bitsOf(roundedTo(bits, size))).toEqual([bits]);
  });

  it('is float32 for exact figures that fit 8 bits, also beside weights that have 8 bits', () => {
    const exact = [multiples(1, 16), multiples(1 / 8, 16), multiples(1 / 256, 17), multiples(1 / 90, 17)];
    expect(bitsOf(roundedTo(4, 0.1), roundedTo(3, 0.1), ...exact)).toEqual([4, 3, 24, 24, 24, 24]);
  });

  it('has 8 bits if their products with a scale were rounded to bfloat16', () => {
    expect(bitsOf(surveyOf(500, () => rounded(1.91e-4 * roundedIn(E4M3, 100 * normal(random)), 8)))).toEqual([4]);
  });

  it('matters without rows only for 8 bits with a scale', () => {
    const scaled = surveyOf(500, () => 1.91e-4 * roundedIn(E4M3, 100 * normal(random)));
    const grids = gridsOf([scaled, roundedTo(4, 0.1), roundedTo(8, 0.1), roundedTo(24, 0.1)], false);
    expect(grids.map(({ share }) => share)).toEqual([1 / 8, 0, 0, 0]);
  });

  it('is narrow for the gains of a narrow model, and not for its medians', () => {
    const gains = surveyOf(8, () => rounded(1.2 + 0.5 * random(), 8));
    expect(bitsOf(roundedTo(8, 0.1), gains, multiples(1 / 2, 256), roundedTo(24, 0.1))).toEqual([8, 8, 24, 24]);
  });
});
