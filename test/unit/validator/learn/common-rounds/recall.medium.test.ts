import { expect, test } from 'vitest';
import { type Node, ownersOf, Simulation } from './simulation.ts';

const ageOf = (node: Node): number => node.state?.result.age ?? 0;

test.for([
  ['the validators of one owner', {}, undefined],
  ['three owners', {}, ownersOf(['a', 'b', 'c', 'c'], [3])],
  ['three owners with masks', { secureSum: true }, ownersOf(['a', 'b', 'c', 'c'], [3])],
] as const)(
  '%s go on from the weights before a bad export, also if a member restarts meanwhile',
  async ([, learning, fleet]) => {
    const simulation = new Simulation(4, { rounds: 40, learning: { clip: 'none', ...learning } });
    if (fleet !== undefined) simulation.fleet = fleet;
    const { nodes } = simulation;
    const [first, second] = nodes as [Node, Node];
    for (const [at, node] of nodes.entries()) node.rows = [400, 300, 200, 100][at]!;

    /** Gives rows that move the first weight by 0.4 steps a round, and on which it is better the further it has come. */
    const giveRows = async (step: number): Promise<void> => {
      const age = ageOf(first);
      for (const node of nodes) {
        node.stop();
        node.lossOf = ([weight = 0]) => 1 - (Math.sign(step) * weight) / 1000;
      }
      Object.assign(first, { step, options: { rowsAge: () => age } });
      // It has read its file long before the others.
      simulation.start(first);
      await simulation.until(() => false, 5000);
      simulation.start(...nodes.slice(1));
    };

    await giveRows(1);
    expect(await simulation.until(() => ageOf(first) >= 10)).toBe(true);
    await giveRows(-5);
    expect(await simulation.until(() => ageOf(first) >= 20)).toBe(true);
    expect(first.weights[0]).toBeLessThan(-10);
    await giveRows(1);
    expect(await simulation.until(() => second.state?.untried?.length === 1)).toBe(true);
    second.stop();
    simulation.start(second);
    expect(await simulation.until(() => nodes.every((node) => ageOf(node) >= 23))).toBe(true);
    for (const { weights } of nodes) expect(weights[0]).toBeGreaterThan(2);
  },
);
