import { expect, test } from 'vitest';
import { pullSteps } from '../../../../src/cli/pull/steps.ts';
import type { PullContext } from '../../../../src/client/pull/fetch-version.ts';
import type { PullOptions } from '../../../../src/client/pull/pull-version.ts';

test.each([false, true])('all steps of a pull end when one has failed (with code: %s)', async (isCode) => {
  const failure = new Error('The cluster is gone.');
  const connection = {
    get client() {
      throw failure;
    },
  };
  const context = { connection } as unknown as PullContext;
  const { steps } = pullSteps({ model: 'digits' } as PullOptions, context, isCode);
  const report = { say: () => undefined, note: () => undefined, begin: () => undefined };
  const ends = await Promise.allSettled(steps.map((step) => step.run(report)));
  expect(ends).toEqual(Array(isCode ? 5 : 4).fill({ status: 'rejected', reason: failure }));
});
