import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { littleEndian } from '../../../../../src/lib/codec/index.ts';
import {
  isSumOf,
  plus,
  type Sketch,
  sketchOf,
} from '../../../../../src/validator/learn/loops/common-rounds/collectors/sketch.ts';
import { openFrame } from '../../../../../src/validator/learn/loops/common-rounds/weights/round-files.ts';
import { type Node, Simulation } from './simulation.ts';

describe('the check of a sum', () => {
  const SIZE = 20_000;
  const random = seeded(1);
  const base = Float32Array.from({ length: SIZE }, () => random() - 0.5);
  const CHANGES = {
    dense: () => 0.01 * (random() - 0.5),
    equal: () => 0.01,
    single: (at: number) => (at === 7 ? 0.01 : 0),
    none: () => 0,
  };
  const trained = Object.values(CHANGES).map((change) => base.map((weight, at) => weight + change(at)));
  const lengths = trained.map((one) => Math.hypot(...Array.from(one, (weight, at) => weight - base[at]!)));
  const sum = base.map((weight, at) => trained.reduce((all, one) => all + (one[at]! - weight) / 4, weight));

  /** @param hides whether the first member adds the error to its own sketch */
  async function passes(weights: Float32Array, seed: number, hides = false): Promise<boolean> {
    const sketch = (of: Float32Array): Promise<Sketch> =>
      sketchOf(openFrame(littleEndian(of)), createHash('sha256').update(`${seed}`).digest());
    const [ofBase, ofWeights] = [await sketch(base), await sketch(weights)];
    const told = await Promise.all(trained.map(async (one) => plus(await sketch(one), -1, ofBase)));
    if (hides) told[0] = plus(told[0]!, 4, plus(ofWeights, -1, await sketch(sum)));
    const terms = told.map((one, at) => ({ sketch: one, length: lengths[at]!, factor: 1 / 4 }));
    return isSumOf(ofWeights, ofBase, terms);
  }
  const passed = async (weights: Float32Array, hides = false): Promise<number> =>
    (await Promise.all(Array.from({ length: 20 }, (_, seed) => passes(weights, seed, hides)))).filter(Boolean).length;

  it('passes the true sum of dense, equal, single and empty changes', async () => {
    expect(await passed(sum)).toBe(20);
  });

  it.each([
    ['one weight', sum.with(5, sum[5]! + 1e-4)],
    ['two weights that would cancel in a fixed bucket', sum.with(5, sum[5]! + 1).with(1029, sum[1029]! - 1)],
    ['all weights a little', sum.map((weight) => weight + 1e-6)],
    ['NaN', sum.with(SIZE - 1, Number.NaN)],
    ['infinity', sum.with(0, Number.POSITIVE_INFINITY)],
  ])('finds an error in %s', async (_, weights) => {
    expect(await passed(weights)).toBe(0);
  });

  it('lets a collector hide no more in its own sketch than its change could have had', async () => {
    const withError = (share: number) => sum.with(5, sum[5]! + (share * lengths[0]!) / 4);
    expect([await passed(withError(0.1), true), await passed(withError(1.5), true)]).toEqual([20, 0]);
  });
});

describe('collectors', () => {
  /** @returns the weights of the first member, and how often any has asked for those of another */
  async function train(
    size: number,
    maxBytesToAll: number,
    prepare: (nodes: Node[], of: Simulation) => void = () => {},
  ) {
    const simulation = Object.assign(new Simulation(size), { maxBytesToAll });
    const { nodes } = simulation;
    let fetched = 0;
    for (const [at, node] of nodes.entries()) {
      node.rows = 100 + 7 * at;
      node.forgePart = (part) => {
        fetched += Number(part !== undefined);
        return part;
      };
    }
    prepare(nodes, simulation);
    simulation.start(...nodes);
    expect(await simulation.until(simulation.isOver)).toBe(true);
    return { digest: nodes[0]!.state!.result.digest, fetched, failures: simulation.failures, simulation };
  }
  const toAll = async (size: number, prepare?: (nodes: Node[]) => void): Promise<string> =>
    (await train(size, Number.POSITIVE_INFINITY, prepare)).digest;

  /** More than an offer can carry. */
  function withManyWeights(nodes: Node[]): void {
    for (const node of nodes) node.weights = new Float32Array(70_001);
  }

  it.each([3, 5, 7])('give %i members the bits that each would compute itself', async (size) => {
    expect(await train(size, 0)).toMatchObject({ digest: await toAll(size), failures: [] });
  });

  it('spare each member the weights of the others', async () => {
    const { digest, fetched } = await train(3, Number.POSITIVE_INFINITY, withManyWeights);
    expect(fetched).toBe(4 * 3 * 2);
    expect(await train(3, 0, withManyWeights)).toMatchObject({ digest, fetched: 0 });
  });

  it('add up both results of a round with a far change', async () => {
    const withFar = (nodes: Node[]) => Object.assign(nodes[2]!, { step: 10 });
    expect(await train(4, 0, withFar)).toMatchObject({ digest: await toAll(4, withFar), failures: [] });
  });

  it.each([
    ['slice', 'do not fit'],
    ['sum', 'do not fit'],
    ['sketch', 'do not fit'],
    ['coin', 'v3 has shown another coin'],
  ])('are given up for a false %s, and the result stays right', async (kind, why) => {
    const { digest, failures } = await train(4, 0, (nodes) => {
      nodes[3]!.forgeItem = (bytes, { item }) => (item.kind === kind ? bytes.fill(0x40) : bytes);
    });
    expect(failures).toContainEqual(expect.stringContaining(why));
    expect(digest).toBe(await toAll(4));
  });

  it('are not tried where two members cannot reach each other', async () => {
    const { digest, failures } = await train(4, 0, (nodes, simulation) => {
      simulation.isLinked = (a, b) => a === nodes[0] || b === nodes[0];
    });
    expect([digest, failures]).toEqual([await toAll(4), []]);
  });

  it('go on without a member that has crashed while it collected', async () => {
    const { fetched, failures, simulation } = await train(4, 0, (nodes) => {
      withManyWeights(nodes);
      nodes[3]!.forgeItem = (bytes, { item }) => {
        if (item.kind === 'sum') nodes[3]!.stop();
        return bytes;
      };
    });
    expect(failures).toContain('v3 has not sent its sum.');
    expect(simulation.nodes[0]!.state!.result.members).toEqual(['v0', 'v1', 'v2']);
    // Only the first round has needed them.
    expect(fetched).toBeLessThanOrEqual(6);
  });
});
