import { expect, it } from 'vitest';
import { votingRulesOf } from '../../../../src/validator/versions/voting-rules.ts';
import { digits } from '../flock.ts';
import { ADAPTER } from '../learn/adapter-spec.ts';

it.each([
  ['an adapter that gossips', ADAPTER, false, true],
  ['an adapter of several owners', ADAPTER, true, false],
  ['an adapter in common rounds', { ...ADAPTER, learning: { commonRounds: {} } }, false, false],
  ['a model whose evaluation is cheap', {}, false, false],
])('decides whether the voters of %s share their checks', (_, fields, hasOtherOwners, expected) => {
  expect(votingRulesOf(digits(fields).spec, hasOtherOwners).sharesChecks).toBe(expected);
});
