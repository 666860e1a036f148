/** The same voters form a group again, and one of them has its record of the first time. */
import { expect, it } from 'vitest';
import { forging } from './schedules.ts';
import { fleetOf, type Node, ownersOf, Simulation } from './simulation.ts';

const OWNERS = ['a', 'b', 'c', 'd'];
const ROUNDS = 12;
/** The quorum of three equal owners. */
const ALL_NEEDED = { versions: { quorum: '7/9' } };
const ageOf = (node: Node): number => node.state?.result.age ?? 0;
const inFleet = (size: number) => () => fleetOf(size);
const amongOwners = (size: number) => ownersOf(OWNERS.slice(0, size));

it.each([
  { what: 'a fleet of two', size: 2, of: inFleet },
  { what: 'a fleet of four', size: 4, of: inFleet },
  { what: 'three owners', size: 3, of: amongOwners, ...ALL_NEEDED },
  { what: 'four owners with masks', size: 4, of: amongOwners, learning: { secureSum: true } },
])('$what go on from their newest weights when a member returns', async ({ size, of, ...spec }) => {
  const simulation = new Simulation(size, { rounds: ROUNDS, ...spec });
  const [first, last] = [simulation.nodes[0]!, simulation.nodes.at(-1)!];
  for (const node of simulation.nodes) node.trainMs = 1000;
  simulation.fleet = of(size);
  simulation.start(...simulation.nodes);
  await simulation.until(() => ageOf(last) >= 2);
  last.stop();
  simulation.fleet = of(size - 1);
  await simulation.until(() => ageOf(first) >= 8);
  simulation.fleet = of(size);
  simulation.start(last);

  expect(await simulation.until(simulation.isOver)).toBe(true);
  expect(last.weights).toEqual(first.weights);
  // It has counted in two rounds before it left, and in four since its return.
  expect(first.weights[size - 1]).toBeCloseTo(6 / size, 4);
  expect(first.weights[0]).toBeCloseTo(6 / size + 6 / (size - 1), 4);
});

it.each([
  { what: 'a fleet of four', size: 4, of: inFleet },
  { what: 'three owners', size: 3, of: amongOwners, ...ALL_NEEDED },
])('one liar cannot make $what begin again', async ({ size, of, ...spec }) => {
  const simulation = new Simulation(size, { rounds: ROUNDS, ...spec });
  const [first, liar] = [simulation.nodes[0]!, simulation.nodes.at(-1)!];
  simulation.fleet = of(size);
  simulation.start(...simulation.nodes);
  await simulation.until(() => ageOf(first) >= 2);
  const session = first.loop!.common;
  const start = { ...first.state!, result: { ...first.state!.result, age: 1000 } };
  forging(liar, (note) => (note.kind === 'presence' ? { kind: 'offer', round: 0, at: note.at, start } : note));
  for (const node of simulation.nodes) node.trainMs = 1000;

  expect(await simulation.until(() => first.state?.isOver === true)).toBe(true);
  expect(first.loop!.common).toBe(session);
});
