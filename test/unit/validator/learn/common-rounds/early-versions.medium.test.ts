import { describe, expect, it } from 'vitest';
import type { Certified } from '../../../../../src/validator/learn/loops/common-rounds/certified.ts';
import { forging, runSchedule } from './schedules.ts';
import { Simulation } from './simulation.ts';

const TRAIN_MS = 10_000;

/** Four sites with a version every five rounds, which the first one has as soon as it opens its height. */
function sites(spec: ConstructorParameters<typeof Simulation>[1]) {
  const simulation = new Simulation(4, spec);
  const first = simulation.nodes[0]!;
  const versions: { readonly height: number; readonly passes: number; readonly certified: Certified }[] = [];
  for (const node of simulation.nodes) node.trainMs = TRAIN_MS;
  first.options = {
    newest: () => versions.at(-1)?.certified,
    certifiedHeight: () => versions.at(-1)?.height ?? 0,
    certify(height) {
      const claim = first.loop!.common!.claim!;
      const certified = { ...claim, weights: claim.state.due!, isSameRun: true };
      const passes = Math.floor(simulation.clock.now / TRAIN_MS);
      if (height > (versions.at(-1)?.height ?? 0)) versions.push({ height, passes, certified });
    },
  };
  const run = async (): Promise<Record<number, number>> => {
    simulation.start(...simulation.nodes);
    expect(await simulation.until(() => first.loop?.common?.isFinal === true)).toBe(true);
    return Object.fromEntries(versions.map(({ height, passes }) => [height, passes]));
  };
  return { simulation, first, versions, run };
}

describe('a result that is due as a version', () => {
  it('is certified before the next training ends, and no round is trained twice', async () => {
    const { simulation, first, run } = sites({ rounds: 15 });
    expect(await run()).toEqual({ 5: 5, 10: 10, 15: 15 });
    expect(simulation.begunAt).toHaveLength(4 * 15);
    expect([...first.weights.slice(0, 4)]).toEqual(Array(4).fill(15 / 4));
  });

  it('delays no training on a slow link', async () => {
    const { simulation, run } = sites({ rounds: 7 });
    simulation.delayMs = () => 100;
    await run();
    const [fifth = 0, sixth = 0, seventh = 0] = [4, 5, 6].map((round) => simulation.begunAt[4 * round]);
    expect(Math.max(sixth - fifth, seventh - sixth)).toBeLessThan(TRAIN_MS + 400);
  });

  it('becomes the best only by the validation rows', async () => {
    const { simulation, versions, run } = sites({ rounds: 15 });
    for (const node of simulation.nodes) node.lossOf = ([weight = 0]) => 1 + Math.abs(weight - 5 / 4);
    await run();
    expect(versions.map(({ certified }) => certified.state.best?.age)).toEqual([5, 5, 5]);
  });

  it('waits for the next weights if a member does not say that its run goes on', async () => {
    const { simulation, first, run } = sites({ rounds: 7 });
    const liar = simulation.nodes[3]!;
    forging(liar, (note) => {
      if (note.kind !== 'offer') return note;
      const { goesOn: _goesOn, ...rest } = note;
      return rest;
    });
    expect(await run()).toEqual({ 5: 6, 10: 7 });
    expect([...first.weights.slice(0, 4)]).toEqual(Array(4).fill(7 / 4));
  });

  it('is followed by a version that tells of the end, if the code ends before the round that it has named', async () => {
    const { simulation, versions, run } = sites({ rounds: 15 });
    for (const node of simulation.nodes) {
      let rounds = 0;
      const update = async () => {
        if (++rounds > 5) return { age: 0, loss: 1, isEmpty: true } as const;
        await simulation.clock.sleep(TRAIN_MS, new AbortController().signal);
        return { age: 0, loss: 1 };
      };
      node.options = { ...node.options, update };
    }
    await run();
    expect(versions.at(-1)?.certified.state).toMatchObject({ isOver: true, due: { age: 5 } });
  });

  it.each([2, 3, 4, 5, 6])('is the same for all in schedule %i, which has a version in each round', async (seed) => {
    const { simulation, hasEnded } = await runSchedule(seed, 1);
    expect(hasEnded).toBe(true);
    for (const ids of simulation.settled.values()) expect(ids.size).toBe(1);
  });
});
