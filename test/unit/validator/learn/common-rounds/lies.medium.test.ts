import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isLie } from '../../../../../src/network/membership/index.ts';
import { Newcomer } from '../../../../../src/validator/learn/loops/common-rounds/agreement/newcomer.ts';
import type { Note } from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { kernels } from '../../../../../src/validator/learn/loops/common-rounds/weights/kernels.ts';
import { runRestores } from './restores.ts';
import { forging } from './schedules.ts';
import { type Node, ownersOf, Simulation } from './simulation.ts';

/** Four owners, who leave out whom any of them has a proof against. */
async function study(prepare: (last: Node, of: Simulation) => void) {
  // Owners that judge each other use no collectors.
  const simulation = new Simulation(4, { rounds: 5, learning: { clip: 'none' } });
  const { nodes, lies } = simulation;
  simulation.fleet = ownersOf([...'abcd']);
  for (const node of nodes) node.options = { isConvicted: (peer) => lies.some(({ lie }) => lie.seat.author === peer) };
  prepare(nodes[3]!, simulation);
  simulation.start(...nodes);
  expect(await simulation.until(simulation.isOver)).toBe(true);
  const proven = new Set(lies.map(({ lie }) => `${lie.reason} ${lie.seat.author} ${isLie(lie)}`));
  return { proven: [...proven], state: nodes[0]!.state!, simulation };
}

describe('a seat that signs two notes for one turn', () => {
  const OTHER = 'f'.repeat(64);

  it.each<[string, (note: Note, to: string) => Note]>([
    ['an offer for each', (note, to) => (note.kind === 'offer' ? { ...note, rows: 50 + Number(to) } : note)],
    [
      'an offer for the one that it can outvote',
      (note, to) => (note.kind === 'offer' && to === '0' ? { ...note, rows: 5 } : note),
    ],
    ['a vote for each', (note, to) => (note.kind === 'prepare' ? { ...note, id: OTHER.slice(1) + to } : note)],
  ])('is found with %s, and the others finish without it', async (_, change) => {
    const { proven, state } = await study((liar) =>
      forging(liar, (note, to) => (note.round === 2 ? change(note, to) : note)),
    );
    expect(proven).toEqual(['DoubleNote 3 true']);
    expect(state.result).toMatchObject({ age: 5, members: [...'abc'] });
  });

  it('gains nothing by naming another turn in the second offer', async () => {
    const { proven, state } = await study((liar) =>
      forging(liar, (note, to) =>
        note.kind === 'offer' && note.round > 0 && to === '0' ? { ...note, turn: 9, rows: 1e6 } : note,
      ),
    );
    expect([proven, state.result.digest]).toEqual([[], (await study(() => {})).state.result.digest]);
  });

  it('is not one with a bad model', async () => {
    expect((await study((liar) => Object.assign(liar, { step: -1e6 }))).proven).toEqual([]);
  });
});

describe('a collector', () => {
  it('is found if it signs a false sum, and the result stays right', async () => {
    const { rounded } = kernels();
    const { proven, state } = await study((liar, simulation) => {
      simulation.maxBytesToAll = 0;
      liar.isHonest = false;
      // All members share the kernels. The last one has the last two weights, which only it begins with.
      for (const node of simulation.nodes) node.first = Float32Array.of(0, 0, 0, 0, 0, 0, 7, 7);
      const spy = vi.spyOn(kernels(), 'rounded').mockImplementation(() => {
        const bytes = rounded();
        const isOwnSlice = bytes.length === 8 && new Float32Array(bytes.slice().buffer)[0] === 7;
        if (!isOwnSlice) return bytes;
        spy.mockRestore();
        return new Uint8Array(Float32Array.of(666, 7).buffer);
      });
      onTestFinished(() => spy.mockRestore());
    });
    expect(proven).toEqual(['FalseSum 3 true']);
    expect(state.result).toMatchObject({ age: 5, members: [...'abc'] });
  });

  it.each(['slice', 'sketch'])('is not blamed for the false %s of another', async (kind) => {
    const { proven, simulation } = await study((liar, of) => {
      of.maxBytesToAll = 0;
      liar.forgeItem = (bytes, { item }) => (item.kind === kind ? bytes.fill(0x40) : bytes);
    });
    expect([proven, simulation.failures[0]]).toEqual([[], expect.stringContaining('do not fit')]);
  });
});

describe('an honest seat that crashes, or is restored from a copy', () => {
  it.each([0, 1, 2, 3, 4, 5])('signs no two notes for a turn in schedule %i', async (seed) => {
    expect(await runRestores(seed)).toEqual({ doubles: [], hasEnded: true, hasTwoResults: false });
  });

  it('would, if it did not ask the others', async () => {
    const spy = vi.spyOn(Newcomer.prototype, 'isFresh').mockReturnValue(true);
    onTestFinished(() => spy.mockRestore());
    expect((await runRestores(1)).doubles).not.toEqual([]);
  });

  it.each([3, 4])('still counts in each round among %i owners, and delays them by seconds', async (size) => {
    const simulation = new Simulation(size, { rounds: 5 });
    const { nodes, clock } = simulation;
    simulation.fleet = ownersOf([...'abcd'].slice(0, size));
    simulation.start(...nodes);
    await simulation.until(() => nodes[0]!.state?.result.age === 2);
    nodes[0]!.stop();
    simulation.start(nodes[0]!);
    await simulation.until(simulation.isOver);
    expect(nodes[1]!.state!.members.map(({ rounds }) => rounds)).toEqual(nodes.map(() => 5));
    expect(clock.now).toBeLessThan(3000);
  });
});
