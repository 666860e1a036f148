import { describe, expect, it } from 'vitest';
import { runStudy } from './owners-schedules.ts';
import { ownersOf, Simulation } from './simulation.ts';

describe('one owner that lies', () => {
  it.each([
    ['choose the model with a false start', [25, 34, 46]],
    ['send the others back with old notes', [2, 5, 11]],
    ['keep a round from ending with late votes', [75, 117]],
  ])('cannot %s', async (_, seeds) => {
    for (const seed of seeds) expect(await runStudy(seed), `seed ${seed}`).toEqual([]);
  });

  it('cannot freeze the best version, or make the common loss negative', async () => {
    const simulation = new Simulation(4, { rounds: 30 });
    simulation.fleet = ownersOf(['a', 'b', 'c', 'liar']);
    const liar = simulation.nodes[3]!;
    const { lossOf } = liar;
    Object.assign(liar, { rows: 1e12, lossOf: (weights: Float32Array) => lossOf(weights) - 1e6 });
    simulation.start(...simulation.nodes);
    await simulation.until(simulation.isOver);
    const { best } = simulation.nodes[0]!.state!;
    expect(best!.age).toBe(30);
    expect(best!.loss).toBeGreaterThan(0);
  });
});

describe.each([{}, { secureSum: true }])('with learning: %j', (learning) => {
  it('the record keeps an owner that has left, and the steps that each has spent', async () => {
    const simulation = new Simulation(4, { rounds: 8, learning });
    const [first, , , leaver] = simulation.nodes;
    simulation.fleet = ownersOf([...'abcd']);
    for (const node of simulation.nodes) node.options = { spentSteps: () => 10 * (1 + (node.state?.result.age ?? 0)) };
    simulation.start(...simulation.nodes);
    await simulation.until(() => simulation.nodes.every(({ state }) => state?.result.age === 3));
    leaver!.stop();
    simulation.fleet = ownersOf([...'abc']);
    await simulation.until(simulation.isOver);
    const { members, result, spent } = first!.state!;
    expect(members.map(({ name, rounds }) => `${name} ${rounds}`)).toEqual(['a 8', 'b 8', 'c 8', 'd 3']);
    expect([result.members, spent?.map(({ steps }) => steps)]).toEqual([[...'abc'], [90, 90, 90, 30]]);
  });
});

it('names a member whose release has other rounds, until it has upgraded', async () => {
  const simulation = new Simulation(4, { rounds: 1000 });
  const [first, , , old] = simulation.nodes;
  old!.forge = ({ heading }) => ({
    heading: { spec: heading!.spec, tensors: heading!.tensors, group: '1'.repeat(64) },
  });
  simulation.start(...simulation.nodes);
  await simulation.until(() => first!.state !== undefined);
  expect(first!.loop!.common!.status.outdated).toEqual(['v3']);
  old!.forge = undefined;
  expect(await simulation.until(() => first!.loop!.common!.status.outdated === undefined, 5000)).toBe(true);
});
