import { describe, expect, test } from 'vitest';
import { commonScale } from '../../../../../../src/validator/learn/loops/common-rounds/rules/calibration.ts';
import { nextState } from '../../../../../../src/validator/learn/loops/common-rounds/rules/next-state.ts';
import {
  firstState,
  type RunRules,
  type State,
} from '../../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { Site, type SiteOptions } from '../../../../../../src/validator/learn/loops/common-rounds/site.ts';

const scaleOf = (scales: readonly (number | undefined)[], shares = scales.map(() => 1)) =>
  commonScale(
    scales.map((scale, at) => ({ name: `${at}`, result: 1, rival: 1, share: shares[at]!, ...(scale && { scale }) })),
  );

describe('the common factor', () => {
  test('is the mean by shares', () => {
    expect(scaleOf([0.5, 0.75, 1], [0.5, 0.25, 0.25])).toBe(0.6875);
  });

  test('is not moved by one member, however large its share, if the others agree', () => {
    expect(scaleOf([2, 0.5, 0.5], [0.9, 0.05, 0.05])).toBe(0.5);
  });

  test('is neither set nor prevented by one member of three', () => {
    expect([scaleOf([2, undefined, undefined]), scaleOf([undefined, 0.5, 0.5])]).toEqual([undefined, 0.5]);
  });

  test('stays positive whatever a masked sum says', () => {
    expect([scaleOf([-1e9]), scaleOf([1e9])]).toEqual([1 / 64, 2]);
  });
});

test('a result that becomes the best is scaled once, and training goes on from the unscaled one', async () => {
  const rules: RunRules = {
    ...{ steps: 1, everyAge: 1, rounds: 9, comparesOften: true, keepsBest: false, patience: 9, minDelta: undefined },
    ...{ stopsEarly: false, shortens: false, maxShare: 1, distrusted: 0 },
  };
  const next = (last: State, result: number) =>
    nextState(
      last,
      [{ name: 'a', weights: 'w', length: 1, losses: { result, rival: 1, scale: 0.5 } }],
      rules,
      async () => ({ digest: `${last.result.digest}+` }),
      async (digest, factor) => `${factor}(${digest})`,
    );
  const better = await next(await next(firstState({ digest: 'w', age: 0 }), 1), 0.5);
  expect(better).toMatchObject({ result: { digest: 'w++' }, best: { digest: '0.5(w+)' }, due: { digest: '0.5(w+)' } });
  expect(await next(better, 2)).toMatchObject({ best: { digest: '0.5(w+)' }, due: { digest: 'w++' } });
});

test('best weights compete with the loss that they had before their calibration', async () => {
  const site = new Site({
    learner: { validate: async ({ tensors }: never) => ({ a: 0.5, scaled: 0.3, b: 0.4 })[tensors] },
  } as unknown as SiteOptions);
  site.lend = ({ digest }, use) => use({ tensors: digest } as never);
  const first = firstState({ digest: 'a', age: 1 });
  await site.measure(first);
  const best = { ...first.result, digest: 'scaled', loss: 0.5 };
  expect(await site.measure({ ...firstState({ digest: 'b', age: 2 }), best })).toEqual({ result: 0.4, rival: 0.5 });
});
