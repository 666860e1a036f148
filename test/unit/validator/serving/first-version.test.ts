import { expect, it } from 'vitest';
import { awaitsFirstVersion, type FirstVersionFacts } from '../../../../src/validator/serving/first-version.ts';
import { digits } from '../flock.ts';
import { ADAPTER } from '../learn/adapter-spec.ts';

const awaits = (spec: object, facts: Partial<FirstVersionFacts> = {}): boolean =>
  awaitsFirstVersion(digits({ learning: { pace: 'adaptive' }, serving: { version: 'best' }, ...spec }), {
    ...{ isServedHere: true, hasHadVersion: false, startedForMs: 0 },
    ...facts,
  });

it('starts the inference thread while a small model trains towards its first version at full speed', () => {
  expect(awaits({})).toBe(true);
});

it.each<[string, object, Partial<FirstVersionFacts>]>([
  ['has had a version', {}, { hasHadVersion: true }],
  ['has got none in a minute', {}, { startedForMs: 60_000 }],
  ['is served elsewhere', {}, { isServedHere: false }],
  ['has a fixed pace', { learning: {} }, {}],
  ['serves its weights in training', { serving: { version: 'latest' } }, {}],
  ['is pretrained', ADAPTER, {}],
])('does not start it for a model that %s', (_what, spec, facts) => {
  expect(awaits(spec, facts)).toBe(false);
});
