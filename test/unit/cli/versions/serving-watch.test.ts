import { expect, it } from 'vitest';
import type { Model } from '../../../../src/api/index.ts';
import { isServedByAll } from '../../../../src/cli/versions/serving-watch.ts';

const version = { cid: 'bafy', age: 500 };
const validators = { ready: 4, total: 4 };

it.each([
  ['the first version is certified, but not loaded', { version, serving: { policy: 'best', validators } }, false],
  ['all have loaded it', { version, servedVersion: version, serving: { policy: 'best', validators } }, true],
  ['the weights in training are to answer', { version, serving: { policy: 'latest', validators } }, true],
  ['the operator does not count validators', { version, serving: { policy: 'best' } }, true],
])('a command waits for the served version, or not, if %s', (_, status, isDone) => {
  expect(isServedByAll({ spec: {}, status } as unknown as Model)).toBe(isDone);
});
