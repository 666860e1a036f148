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
import {
  decodeWide,
  numberOf,
  wordsOf,
} from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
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

/** The curious owner changes nothing, so it need not subtract its part. */
async function oneRound({ rows, bits, around, change }: Case) {
  const random = seeded(1);
  const first = Float32Array.from({ length: WEIGHTS }, () => around * (1.1 + 0.5 * random()));
  const trained = rows.map((_, at) =>
    at === 2 ? first : first.map((one) => rounded(one + change * normal(random), bits)),
  );
  const simulation = new Simulation(3, { rounds: 1, learning: { secureSum: true } });
  simulation.fleet = ownersOf(['north', 'south', 'curious']);
  const totals: Int32Array[] = [];
  for (const [at, node] of simulation.nodes.entries()) {
    Object.assign(node, { first, rows: rows[at], lossOf: () => 1, trained: trained[at] });
    node.forgeItem = (item, { round, item: wanted }, to) => {
      if (round === 1 && wanted.kind === 'total' && to === '2') totals[wanted.of] = wordsOf(item.slice());
      return item;
    };
  }
  simulation.start(...simulation.nodes);
  await simulation.until(simulation.isOver);
  const result = simulation.nodes[0]!.weights;
  for (const node of simulation.nodes) node.stop();
  return { first, trained, totals, result };
}

/** @returns the share of the weights for which it finds both values, even if it is told the rows */
async function separated(given: Case): Promise<{ readonly share: number; readonly error: number }> {
  const { rows, bits } = given;
  const { first, trained, totals, result } = await oneRound(given);
  const small = decodeWide(totals[0]!);
  const [all, scale, solve] = [numberOf(small[0]!), scaleOf(small.at(-1)!), solver(rows[0], rows[1])];
  const found = Array.from(first).filter((base, at) => {
    const [near, step] = [rounded(base, bits), stepAt(base, bits)];
    const steps = solve(Math.round((totals[1]![at]! / scale + (all - rows[2]) * (base - near)) / step));
    return steps?.every((k, who) => near + k * step === trained[who]![at]);
  });
  const errors = result.map((one, at) => {
    const mean = rows.reduce((sum, own, who) => sum + (own * trained[who]![at]!) / all, 0);
    return Math.abs(one - mean) / stepAt(mean, bits);
  });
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
    const silent = vi.spyOn(Dither.prototype, 'wordsAt').mockImplementation((_, bytes) => new Int32Array(bytes / 4));
    onTestFinished(() => silent.mockRestore());
    expect((await separated(given)).share).toBeGreaterThan(0.9);
  });
});

describe('the type of a tensor', () => {
  const random = seeded(2);
  const surveyOf = (length: number, draw: () => number) =>
    surveyed(NOTHING_SURVEYED, Float32Array.from({ length }, draw));
  const bitsOf = (...surveys: Survey[]) => gridsOf(surveys).map(({ share }) => 1 - Math.log2(share));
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

  it('is narrow for the gains of a narrow model, and not for its medians', () => {
    const gains = surveyOf(8, () => rounded(1.2 + 0.5 * random(), 8));
    expect(bitsOf(roundedTo(8, 0.1), gains, multiples(1 / 2, 256), roundedTo(24, 0.1))).toEqual([8, 8, 24, 24]);
  });
});
