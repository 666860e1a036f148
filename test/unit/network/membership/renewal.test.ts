import { expect, test } from 'vitest';
import { isOutdated } from '../../../../src/network/membership/index.ts';
import { digits } from '../../validator/flock.ts';

const approving = (age: number) => ({
  ...digits(),
  certified: { version: 'newest', age: 600 },
  history: { approved: { version: `version-${age}`, age }, earlier: [] },
});

test.each([
  [200, true],
  [400, false],
  [600, false],
])('after version 400, the approval of version %i needs a new charter at once: %s', (age, isNeeded) => {
  expect(isOutdated({ issuedAt: 0, models: [approving(400)] }, [approving(age)], 1)).toBe(isNeeded);
});
