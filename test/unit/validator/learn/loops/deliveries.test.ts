import { expect, it } from 'vitest';
import { Deliveries } from '../../../../../src/validator/learn/loops/deliveries.ts';
import { Problems } from '../../../../../src/validator/problems.ts';

it('reports a model that no neighbour accepts for a minute, until one does', () => {
  let now = 0;
  const problems = new Problems();
  const deliveries = new Deliveries({ model: { uid: 'u', name: 'digits' }, problems, monotonic: () => now });
  const fail = (at: number) => {
    now = at;
    deliveries.failed(new Error('unreachable'));
    return problems.list();
  };
  expect([fail(1_000), fail(60_000)]).toEqual([[], []]);
  expect(fail(61_000)).toEqual([
    {
      reason: 'LearnsAlone',
      message: 'No other validator has accepted model digits from this one for 60 s, so it learns alone: unreachable',
    },
  ]);
  deliveries.taken();
  expect(problems.list()).toEqual([]);
  expect(fail(120_000)).toEqual([]);
});
