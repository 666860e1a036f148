import { describe, expect, it } from 'vitest';
import { VolatileDisk } from '../../../../network/chunks/volatile-disk.ts';
import { noteIn } from '../schedules.ts';
import { ABSENT_MS, type Node, ownersOf, Simulation } from '../simulation.ts';

const OWNERS = ['north', 'south', 'east', 'west'];
const ROUNDS = 6;
const learning = {
  secureSum: true,
  skipAbsentOwners: true,
  privacy: { epsilon: '1' },
  pace: 'fixed',
  waitMilliseconds: 10,
};
const statusOf = (node: Node) => node.loop!.common!.status;
const ageOf = (node: Node): number => node.state?.result.age ?? 0;

/** It has trained one round with all. */
async function begun(
  owners = OWNERS,
  followers: number[] = [],
): Promise<readonly [Simulation, Node, Node, Node, Node]> {
  const simulation = new Simulation(owners.length, { rounds: ROUNDS, learning });
  simulation.fleet = ownersOf(owners, followers);
  simulation.start(...simulation.nodes.map((node) => Object.assign(node, { rows: undefined, trainMs: 500 })));
  await simulation.until(() => simulation.nodes.every((node) => ageOf(node) === 1));
  return [simulation, ...(simulation.nodes as [Node, Node, Node, Node])];
}

async function expectEnd(simulation: Simulation, leftOut: object | undefined): Promise<void> {
  expect(await simulation.until(simulation.isOver, 20 * ABSENT_MS)).toBe(true);
  expect([...simulation.settled.values()].filter(({ size }) => size > 1)).toEqual([]);
  const { round, summed } = statusOf(simulation.nodes[0]!);
  expect([round, summed?.leftOut]).toEqual([ROUNDS, leftOut]);
}

describe('rounds with masks that skip absent owners', () => {
  it('go on without one, train nothing twice for that, and name it', async () => {
    const [simulation, a, , , d] = await begun();
    d.stop();
    await expectEnd(simulation, [{ name: 'west', rounds: 5 }]);
    expect([...a.weights.slice(0, 4)]).toEqual([1, 1, 1, 0].map((one) => expect.closeTo(1 / 4 + (one * 5) / 3, 5)));
    expect(simulation.highestTurn).toBe(0);
    expect(simulation.clock.now).toBeLessThan(1.5 * ABSENT_MS);
    expect(statusOf(a).best?.without).toEqual(['west']);
  });

  it('go on with new keys and new work if one stops in the middle of a sum', async () => {
    const [simulation, , , , d] = await begun();
    d.forgeItem = (bytes, { item }) => {
      if (!('of' in item) || item.of !== 1) return bytes;
      d.stop();
      return new Uint8Array();
    };
    await expectEnd(simulation, [{ name: 'west', rounds: 5 }]);
    expect(simulation.highestTurn).toBe(1);
  });

  it.each(['a restart', 'a new volume', 'a cut network'])('take an owner back after %s', async (cause) => {
    const [simulation, a, , , d] = await begun();
    simulation.isLinked = (...pair) => !pair.includes(d) || ageOf(a) >= 3;
    if (cause !== 'a cut network') d.stop();
    if (cause === 'a new volume') d.disk = new VolatileDisk();
    await simulation.until(() => ageOf(a) === 3);
    if (d.loop === undefined) simulation.start(d);
    await expectEnd(simulation, [{ name: 'west', rounds: expect.toBeOneOf([2, 3]) }]);
    expect(d.state?.result.members).toContain('west');
  });

  it('wait while fewer than three are there', async () => {
    const [simulation, a, , c, d] = await begun();
    for (const node of [c, d]) node.stop();
    await simulation.until(() => false, 4 * ABSENT_MS);
    expect(statusOf(a)).toMatchObject({ round: 1, waitingFor: ['east', 'west'], lacksQuorum: true });
    simulation.start(c);
    await expectEnd(simulation, [{ name: 'west', rounds: 5 }]);
  });

  it('begin only with all', async () => {
    const simulation = Object.assign(new Simulation(4, { rounds: ROUNDS, learning }), { fleet: ownersOf(OWNERS) });
    const [a, b, c, d] = simulation.nodes as [Node, Node, Node, Node];
    simulation.start(a, b, c);
    await simulation.until(() => false, 3 * ABSENT_MS);
    expect([a.state, statusOf(a).waitingFor]).toEqual([undefined, ['west']]);
    simulation.start(d);
    await expectEnd(simulation, undefined);
  });

  it.each([
    ['seat', []],
    ['follower', [4]],
  ])('leave out the whole owner of an absent %s', async (_, followers) => {
    const [simulation] = await begun([...OWNERS, 'west'], followers);
    simulation.nodes[4]!.stop();
    await expectEnd(simulation, [{ name: 'west', rounds: 5 }]);
  });

  it('leave nobody out whom only one owner claims not to hear', async () => {
    const [simulation, a, b, , d] = await begun();
    simulation.drops = ({ author }, to) => author === d.peerId && to === b.peerId;
    await simulation.until(() => false, 5 * ABSENT_MS);
    expect(ageOf(a)).toBe(1);
    simulation.drops = () => false;
    await expectEnd(simulation, undefined);
  });

  it('keep a result that only an absent owner has settled, though the others that have committed it lose their volumes', async () => {
    const [simulation, a, b, c, d] = await begun();
    // Only north gets the commits, and west no prepare.
    simulation.drops = (note, to) =>
      (noteIn(note).kind === 'commit' && to !== a.peerId) || (noteIn(note).kind === 'prepare' && to === d.peerId);
    a.forge = ({ letter, ...mail }) => ({ ...mail, ...(letter && { letter: { notes: letter.notes, unreached: [] } }) });
    await simulation.until(() => ageOf(a) === 2);
    for (const node of [a, b, c]) node.stop();
    for (const node of [b, c]) Object.assign(node, { disk: new VolatileDisk(), step: 5 });
    simulation.drops = () => false;
    simulation.start(b, c);
    await simulation.until(() => false, 4 * ABSENT_MS);
    expect([ageOf(d), statusOf(d).waitingFor]).toEqual([1, ['north']]);
    a.forge = undefined;
    simulation.start(a);
    await expectEnd(simulation, undefined);
  });

  it('refuse three owners', async () => {
    const simulation = Object.assign(new Simulation(3, { learning }), { fleet: ownersOf(OWNERS.slice(1)) });
    simulation.start(...simulation.nodes);
    await expect(simulation.until(simulation.isOver)).rejects.toThrow(/skipAbsentOwners needs at least 4 owners/);
  });
});
