import { describe, expect, it } from 'vitest';
import { MAX_LATE_ROUNDS } from '../../../../../src/api/index.ts';
import { type Node, ownersOf, Simulation } from './simulation.ts';

const ROUND_MS = 1000;

/** Site 0 needs `slowness` times as long as the others. */
function simulationOf(
  size: number,
  slowness: number,
  { rounds = 20, everyAge = 1000, learning = {} } = {},
): Simulation {
  const all = { clip: 'none', commonRounds: { asynchronous: true }, ...learning };
  const simulation = new Simulation(size, { rounds, learning: all, versions: { everyAge } });
  for (const [at, node] of simulation.nodes.entries()) node.trainMs = ROUND_MS * (at === 0 ? slowness : 1 + at / 20);
  return simulation;
}

async function finish(simulation: Simulation): Promise<Float32Array> {
  const { nodes } = simulation;
  simulation.start(...nodes.filter(({ loop }) => loop === undefined));
  expect(await simulation.until(simulation.isOver)).toBe(true);
  expect([...simulation.settled.values()].every(({ size }) => size === 1)).toBe(true);
  const { loop, state } = nodes[1]!;
  return (await loop!.common!.lend(state!.result, async ({ tensors }) => tensors[0]!.data.slice()))!;
}

const lateOf = ({ nodes }: Simulation): number[] => nodes[1]!.state!.members.map(({ late = 0 }) => late);

/** Each round of the site ends at its own optimum for the weights that its rows tell about, and leaves the others. */
function converging(node: Node, optimum: Readonly<Record<number, number>>): void {
  Object.defineProperty(node, 'trained', { get: () => node.weights.map((weight, at) => optimum[at] ?? weight) });
}

describe('asynchronous common rounds', () => {
  it.each([
    ['two members', 2, {}, false],
    ['four members', 4, {}, false],
    ['collectors and four bits', 4, { compression: { bits: 4 } }, true],
  ])('do not wait for a slow site, which counts in each round: %s', async (_, size, learning, collects) => {
    const simulation = simulationOf(size, 4, { learning });
    if (collects) simulation.maxBytesToAll = 0;
    const weights = await finish(simulation);
    expect(simulation.clock.now).toBeLessThan(0.45 * 20 * 4 * ROUND_MS);
    expect(simulation.nodes[1]!.state!.members.map(({ rounds }) => rounds)).toEqual(Array(size).fill(20));
    expect(lateOf(simulation)).toEqual([19, ...Array(size - 1).fill(0)]);
    expect(weights[1]).toBe(20 / size);
    // Counted once for each training, it would have 6 / size at most.
    expect(weights[0]).toBeGreaterThan(size === 2 ? 2 : 1.5);
    expect(simulation.failures).toEqual([]);
  });

  it('give FedAvg if the members are about equally fast', async () => {
    const simulation = simulationOf(4, 1.2);
    expect([...(await finish(simulation))]).toEqual([5, 5, 5, 5, 0, 0, 0, 0]);
    expect(lateOf(simulation)).toEqual([0, 0, 0, 0]);
  });

  it('reach the optimum of all rows, also if the slow site has most of them and converges in each round', async () => {
    const simulation = simulationOf(4, 4, { rounds: 80 });
    const [slow, ...others] = simulation.nodes;
    converging(Object.assign(slow!, { rows: 700 }), { 0: 3, 7: 1 });
    for (const [at, node] of others.entries()) converging(node, { [at + 1]: -2, 7: 11 });
    const weights = await finish(simulation);
    // Without the limit on a repeated change, these swing beyond 1000.
    for (const [at, wanted] of [3, -2, -2, -2, 0, 0, 0, 4].entries()) expect(weights[at]).toBeCloseTo(wanted, 2);
  });

  it('wait once a change is too old', async () => {
    const simulation = simulationOf(3, 30, { rounds: 40 });
    simulation.start(...simulation.nodes);
    await simulation.until(() => simulation.clock.now > 59 * ROUND_MS);
    expect(simulation.nodes[1]!.state!.result.age).toBe(1 + MAX_LATE_ROUNDS);
  });

  it('choose the best version on the rows of the slow site too', async () => {
    const simulation = simulationOf(3, 4, { everyAge: 5 });
    Object.assign(simulation.nodes[0]!, { rows: 1000, lossOf: (weights: Float32Array) => weights[1]! });
    await finish(simulation);
    expect(simulation.nodes[1]!.state!.best?.age).toBe(5);
    expect(simulation.clock.now).toBeLessThan(0.55 * 20 * 4 * ROUND_MS);
  });

  it('go on after a restart of the slow owner', async () => {
    const simulation = simulationOf(3, 4);
    simulation.fleet = ownersOf(['a', 'b', 'c']);
    simulation.start(...simulation.nodes);
    await simulation.until(() => simulation.nodes[1]!.state?.result.age === 7);
    simulation.nodes[0]!.stop();
    await finish(simulation);
    expect(simulation.nodes[1]!.state!.members.map(({ rounds }) => rounds)).toEqual([20, 20, 20]);
    expect(simulation.lies).toEqual([]);
  });
});
