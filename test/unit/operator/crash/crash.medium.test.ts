import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Action } from '../../../../src/operator/reconcile/action.ts';
import { SCENARIO } from '../../../fault/crash/scenario.ts';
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
  const lags = fc.array(fc.nat({ max: 20 }), { maxLength: 5 });
  const happening = fc.oneof(
    {
      weight: 12,
      arbitrary: fc.record({
        what: fc.constant('pass' as const),
        which: fc.nat({ max: 40 }),
        lags,
        keep: fc.array(fc.boolean(), { maxLength: 5 }),
        order: fc.constantFrom('as planned', 'reversed', 'twice'),
      }),
    },
    { weight: 4, arbitrary: fc.record({ what: fc.constant('kubelet' as const), which: fc.nat({ max: 6 }) }) },
    { weight: 2, arbitrary: fc.constant({ what: 'validators' as const }) },
    { weight: 1, arbitrary: fc.constant({ what: 'garbage' as const }) },
    { weight: 1, arbitrary: fc.record({ what: fc.constant('kill' as const), after: fc.nat({ max: 5 }) }) },
  );
  type Happening = typeof happening extends fc.Arbitrary<infer T> ? T : never;

  const happen = (scenario: Replay, one: Happening): void => {
    const { cluster } = scenario;
    switch (one.what) {
      case 'pass': {
        const keys = scenario.operator.keys(cluster);
        const part = (wave: readonly Action[]): readonly Action[] => {
          if (one.order === 'reversed') return [...wave].reverse();
          if (one.order === 'twice') return [...wave, ...wave];
          return wave.filter((_, index) => one.keep[index] ?? true);
        };
        scenario.pass(keys[one.which % keys.length] ?? '', one.lags, part);
        break;
      }
      case 'kubelet': {
        const pods = cluster.list('Pod');
        const pod = pods[one.which % Math.max(1, pods.length)];
        if (pod !== undefined) cluster.kubelet(pod.metadata.name);
        break;
      }
      case 'validators':
        scenario.flock.look();
        break;
      case 'garbage':
        cluster.collectGarbage();
        break;
      case 'kill':
        scenario.restart(one.after === 0 ? undefined : one.after);
        break;
    }
  };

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
