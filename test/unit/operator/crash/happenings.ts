/** Random events between the steps of a scenario: reconciles with old caches and partial plans, kubelets, and killed operators. */
import fc from 'fast-check';
import type { Action } from '../../../../src/operator/reconcile/action.ts';
import type { Replay } from './replay.ts';

const lags = fc.array(fc.nat({ max: 20 }), { maxLength: 5 });
export const happening = fc.oneof(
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

export const happen = (scenario: Replay, one: Happening): void => {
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
