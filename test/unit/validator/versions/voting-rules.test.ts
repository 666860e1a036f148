import { expect, it } from 'vitest';
import { votingRulesOf } from '../../../../src/validator/versions/voting-rules.ts';
import { digits } from '../flock.ts';
import { ADAPTER } from '../learn/adapter-spec.ts';

const IN_ROUNDS = { learning: { inRounds: true } };

it.each([
  ['an adapter in rounds', { ...ADAPTER, ...IN_ROUNDS }, false, true],
  ['an adapter whose training is paid', { ...ADAPTER, ...IN_ROUNDS }, true, false],
  ['an adapter that gossips', ADAPTER, false, false],
  ['a model whose evaluation is cheap', IN_ROUNDS, false, false],
])('decides whether the voters of %s share their checks', (_, fields, isPaid, expected) => {
  expect(votingRulesOf(digits(fields).spec, isPaid).sharesChecks).toBe(expected);
});
