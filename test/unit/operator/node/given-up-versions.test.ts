import { expect, it } from 'vitest';
import { givenUpEvents, givenUpVersions } from '../../../../src/operator/node/given-up-versions.ts';

const models = [{ metadata: { name: 'churn', uid: 'uid-churn' } }] as never;
const reporting = (givenUp: readonly number[]) =>
  givenUpVersions({ node: {}, received: { report: { models: [{ uid: 'uid-churn', givenUp }] } } } as never, models);

it('warns once of each version that a validator gives up', () => {
  const [first, second] = [reporting([100]), reporting([300, 100])];
  expect(givenUpEvents(first, second)).toMatchObject([
    { type: 'Warning', reason: 'HistoryGivenUp', note: expect.stringContaining('of Model churn: 300.') },
  ]);
  expect(givenUpEvents(second, second)).toEqual([]);
});

it('keeps the list until the validator reports, and removes it when there is room again', () => {
  const status = reporting([100]);
  expect(givenUpVersions({ node: { status }, received: undefined } as never, models)).toEqual(status);
  expect(reporting([])).toEqual({});
});
