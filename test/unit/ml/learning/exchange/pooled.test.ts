import { expect, it } from 'vitest';
import { GossipStrategy } from '../../../../../src/ml/learning/exchange/gossip.ts';
import { HARMLESS_SHARE } from '../../../../../src/ml/learning/exchange/loss-gate.ts';
import type { MergeRule } from '../../../../../src/ml/learning/exchange/merge.ts';
import type { Candidate } from '../../../../../src/ml/learning/exchange/strategy.ts';

function setUp(kind: MergeRule['kind'] = 'pooled', age = 10) {
  const [strategy, own] = [new GossipStrategy({ kind }), { flat: Float32Array.of(0), age }];
  strategy.reset(own);
  const merge = (weight: number, strength = 1): number => {
    const candidate = strategy.interpret(own, { way: 'peer', age: 10, weights: Float32Array.of(weight) }) as Candidate;
    strategy.merge(own, candidate, strength);
    return candidate.share;
  };
  return { strategy, own, merge };
}

it.each([
  ['pooled', 10, [4, 8, 24], 9],
  ['pooled', 10, [24, 8, 4], 9],
  ['pooled', 0, [4, 8, 24], 12],
  ['ageWeighted', 10, [4, 8, 24], 14.5],
] as const)('with %s at age %i merges %j into %d', (kind, age, received, mean) => {
  const { own, merge } = setUp(kind, age);
  for (const weight of received) merge(weight);
  expect(own.flat[0]).toBeCloseTo(mean);
});

it('starts a new pool after each update', () => {
  const { strategy, own, merge } = setUp();
  merge(1);
  strategy.trained(own, 0);
  expect(merge(1)).toBe(0.5);
});

it('does not let a distrusted sender lower the shares of others', () => {
  const { merge } = setUp();
  merge(1, 0);
  expect(merge(1)).toBe(0.5);
});

it('gives no model of a flood a share that the guard takes for harmless', () => {
  const { merge } = setUp();
  for (let nth = 0; nth < 30; nth++) expect(merge(1)).toBeGreaterThan(HARMLESS_SHARE);
});
