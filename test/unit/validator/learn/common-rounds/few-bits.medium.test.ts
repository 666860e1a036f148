import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { type Node, ownersOf, Simulation } from './simulation.ts';

const TENSOR = 640;

/** @param shape of the weights. By default, no run has weights of two rows */
function simulationOf(size: number, bits: number, rounds: number, shape = [3, TENSOR]): Simulation {
  const simulation = new Simulation(size, { rounds, learning: { clip: 'none', compression: { bits } } });
  for (const node of simulation.nodes) Object.assign(node, { shape, weights: new Float32Array(shape[0]! * shape[1]!) });
  return simulation;
}

/** Lets each round of a site add this to the weights. */
function changing(node: Node, changeOf: (weight: number, at: number) => number): void {
  Object.defineProperty(node, 'trained', {
    get: () => node.weights.map((weight, at) => weight + changeOf(weight, at)),
  });
}

async function finish(simulation: Simulation): Promise<Float32Array> {
  const { nodes } = simulation;
  simulation.start(...nodes);
  expect(await simulation.until(simulation.isOver)).toBe(true);
  expect([...simulation.settled.values()].every(({ size }) => size === 1)).toBe(true);
  return (await nodes[0]!.loop!.common!.lend(nodes[0]!.state!.result, async ({ tensors }) =>
    tensors[0]!.data.slice(),
  ))!;
}

describe('common rounds with few bits', () => {
  it('follow FedAvg over rates and scales, with and without collectors', { timeout: 120_000 }, async () => {
    const ROUNDS = 20;
    const power = (min: number, max: number) => fc.integer({ min, max }).map((one) => 10 ** one);
    const given = fc.record({
      ...{ bits: fc.constantFrom(4, 8, 32), collects: fc.boolean(), seed: fc.nat(), rate: power(-5, -1) },
      scales: fc.tuple(power(-12, 12), power(-12, 12), power(-12, 12)),
    });
    const property = fc.asyncProperty(given, async ({ bits, collects, seed, rate, scales }) => {
      const [random, simulation] = [seeded(seed), simulationOf(3, bits, ROUNDS)];
      const scaleAt = (at: number): number => scales[Math.floor(at / TENSOR)]!;
      const targets = simulation.nodes.map((node) => node.weights.map((_, at) => scaleAt(at) * (random() - 0.5)));
      for (const [site, node] of simulation.nodes.entries()) {
        node.rows = site + 1;
        changing(node, (weight, at) => rate * (targets[site]![at]! - weight));
      }
      if (collects) simulation.maxBytesToAll = 0;
      const way = 1 - (1 - rate) ** ROUNDS;
      const errors = Array.from(await finish(simulation), (weight, at) => {
        const wanted = way * targets.reduce((sum, target, site) => sum + ((site + 1) / 6) * target[at]!, 0);
        return Math.abs(weight - wanted) / (way * scaleAt(at));
      });
      // Without the carried error, 4 bits are off by 0.02.
      expect(Math.max(...errors)).toBeLessThan(bits === 32 ? 1e-5 : 0.006);
      expect(simulation.failures).toEqual([]);
    });
    await fc.assert(property, { numRuns: 15 });
  });

  it('get the same bits if the collectors fail, and convict none for its rounding', async () => {
    const run = async (forges: boolean) => {
      const simulation = Object.assign(simulationOf(4, 4, 3), { maxBytesToAll: 0, fleet: ownersOf([...'abcd']) });
      for (const [site, node] of simulation.nodes.entries()) changing(node, (_, at) => Math.sin(at * (site + 1)));
      if (forges)
        simulation.nodes[3]!.forgeItem = (bytes, { item }) => (item.kind === 'sum' ? bytes.fill(0x3c) : bytes);
      return { weights: await finish(simulation), failures: simulation.failures, lies: simulation.lies };
    };
    const [honest, forged] = [await run(false), await run(true)];
    expect(honest.failures).toEqual([]);
    expect(forged).toEqual({ ...honest, failures: expect.arrayContaining([expect.stringContaining('do not fit')]) });
    expect(forged.lies).toEqual([]);
  });

  it('count the changes of followers', async () => {
    const simulation = Object.assign(simulationOf(3, 8, 2), { fleet: ownersOf([...'aab'], [1]) });
    for (const [site, node] of simulation.nodes.entries()) changing(node, (_, at) => Number(at === site));
    const expected = [2 / 3, 2 / 3, 2 / 3, 0].map((one) => expect.closeTo(one, 1.7));
    expect([...(await finish(simulation)).slice(0, 4)]).toEqual(expected);
  });

  it.each([Number.NaN, 1e30])('do not carry the error of a round that has given %f', async (number) => {
    const simulation = simulationOf(3, 4, 4);
    let round = 0;
    for (const node of simulation.nodes.slice(0, 2)) changing(node, () => 1);
    changing(simulation.nodes[2]!, (_, at) => {
      round += Number(at === 0);
      return round === 1 ? number * (at % 5) : 1;
    });
    // Its first change counts for nothing.
    Object.defineProperty(simulation.nodes[2]!, 'rows', { get: () => (round === 0 ? 0 : 100) });
    expect(Math.max(...(await finish(simulation)).map((weight) => Math.abs(weight - 4)))).toBeLessThan(0.05);
  });

  it.each([
    [32, true],
    [8, undefined],
  ])('with %i bits tell of a slow link: %s', async (bits, slowExchange) => {
    const simulation = Object.assign(simulationOf(2, bits, 4, [2, 200_000]), { delayMs: () => 300 });
    await finish(simulation);
    expect(simulation.nodes[0]!.loop!.common!.status.slowExchange).toBe(slowExchange);
  });
});
