import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { SCENARIO } from '../../../fault/crash/scenario.ts';
import { happen, happening } from './happenings.ts';
import { Replay } from './replay.ts';

let undisturbed: Replay;
beforeAll(async () => {
  undisturbed = await new Replay().play();
});

it('a run without faults breaks no invariant, and keeps retained objects', () => {
  expect(undisturbed.problems(undisturbed)).toEqual([]);
  expect([...undisturbed.after.at(-1)!.keys()].sort()).toEqual([
    'PersistentVolumeClaim solo-data',
    'Secret solo-identity',
    'Secret solo-stake',
  ]);
});

describe('an operator whose reconciles are interrupted, repeated, delayed and killed', () => {
  it('reaches the same state without breaking an invariant', async () => {
    const chaos = fc.array(fc.array(happening, { minLength: 10, maxLength: 50 }), {
      minLength: SCENARIO.length,
      maxLength: SCENARIO.length,
    });
    const habit = fc.constantFrom<Replay['habit']>(
      (wave) => wave,
      (wave) => [...wave].reverse(),
      (wave) => wave.slice(-1),
    );
    await fc.assert(
      fc.asyncProperty(chaos, habit, async (happenings, does) => {
        const scenario = new Replay();
        scenario.habit = does;
        for (const [index, step] of SCENARIO.entries()) {
          await step.act(scenario.cluster.place);
          for (const one of happenings[index] ?? []) happen(scenario, one);
          await scenario.settle(step);
        }
        expect(scenario.problems(undisturbed)).toEqual([]);
      }),
      { numRuns: 15 },
    );
  });
});
