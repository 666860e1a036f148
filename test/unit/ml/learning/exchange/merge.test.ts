import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GossipStrategy } from '../../../../../src/ml/learning/exchange/gossip.ts';
import { Guard } from '../../../../../src/ml/learning/exchange/guard.ts';
import { LossGate } from '../../../../../src/ml/learning/exchange/loss-gate.ts';
import { mergeShare } from '../../../../../src/ml/learning/exchange/merge.ts';
import { type LossAfterMerge, RunningAverage } from '../../../../../src/ml/learning/exchange/running-average.ts';
import { mergeInto } from '../../../../../src/ml/learning/model/weight-layout.ts';

const age = fc.nat(1_000_000);
const ageWeighted = { kind: 'ageWeighted' } as const;

describe('merge by age', () => {
  it('gives the received model the share of its age, so that shares of both sides add up to one', () => {
    expect(mergeShare(ageWeighted, 100, 300)).toBe(0.75);
    fc.assert(
      fc.property(age, age, (own, received) => {
        const share = mergeShare(ageWeighted, own, received);
        expect(share).toBeGreaterThanOrEqual(0);
        expect(share + mergeShare(ageWeighted, received, own)).toBeCloseTo(1, 12);
      }),
    );
  });

  it('takes half of each of two untrained models, and all of a trained one merged with an untrained one', () => {
    expect(mergeShare(ageWeighted, 0, 0)).toBe(0.5);
    expect(mergeShare(ageWeighted, 0, 10)).toBe(1);
    expect(mergeShare(ageWeighted, 10, 0)).toBe(0);
  });

  it('mean takes halves whatever the ages', () => {
    fc.assert(fc.property(age, age, (own, received) => mergeShare({ kind: 'mean' }, own, received) === 0.5));
  });

  it('limited keeps only the older model when the ages differ by more than the limit', () => {
    const limited = { kind: 'limited', limit: 50 } as const;
    expect(mergeShare(limited, 100, 151)).toBe(1);
    expect(mergeShare(limited, 151, 100)).toBe(0);
    expect(mergeShare(limited, 100, 150)).toBe(0.6);
  });

  it('leaves every weight between the two, and the age at their maximum', () => {
    const weights = fc.array(fc.tuple(fc.integer({ min: -1000, max: 1000 }), fc.integer({ min: -1000, max: 1000 })));
    fc.assert(
      fc.property(weights, age, age, (pairs, ownAge, receivedAge) => {
        const model = { flat: Float32Array.from(pairs, ([own]) => own), age: ownAge };
        const weights = Float32Array.from(pairs, ([, other]) => other);
        const strategy = new GossipStrategy(ageWeighted);
        strategy.reset(model);
        const candidate = strategy.interpret(model, { way: 'peer', age: receivedAge, weights });
        if (typeof candidate === 'string') throw new Error(candidate);
        strategy.merge(model, candidate, 1);
        const { flat } = model;
        expect(model.age).toBe(Math.max(ownAge, receivedAge));
        pairs.forEach(([own, other], i) => {
          expect(flat[i]!).toBeGreaterThanOrEqual(Math.min(own, other) - 1e-3);
          expect(flat[i]!).toBeLessThanOrEqual(Math.max(own, other) + 1e-3);
        });
      }),
    );
  });

  it('measures the distance of two models, relative to the norm of the local one', () => {
    const distance = (own: number[], received: number[]) =>
      new Guard({ referenceLoss: () => 0, baselineLoss: 1 }, { clips: false, isIid: false }).judge(
        Float32Array.from(own),
        Float32Array.from(received),
        0.5,
        false,
        1,
      ).distance;
    expect(distance([3, 4], [3, 4])).toBe(0);
    expect(distance([3, 4], [-3, -4])).toBe(2);
    expect(distance([0, 0], [0, 0])).toBe(0);
    const own = Float32Array.of(1, 1);
    mergeInto(own, Float32Array.of(3, 5), 0.5);
    expect([...own]).toEqual([2, 3]);
  });
});

describe('the running average', () => {
  it('forgets the untrained start and then remembers about twenty updates', () => {
    const average = new RunningAverage(Float32Array.of(1000), false);
    average.observe(Float32Array.of(1));
    expect(average.flat[0]).toBe(1);
    for (let i = 0; i < 300; i++) average.observe(Float32Array.of(i % 2 === 0 ? 0 : 2));
    expect(average.flat[0]).toBeCloseTo(1, 1);
  });

  it('keeps a loaded checkpoint, and starts again when the model is replaced', () => {
    const average = new RunningAverage(Float32Array.of(10), true);
    average.observe(Float32Array.of(0));
    expect(average.flat[0]).toBeCloseTo(9.5, 5);
    average.restart(Float32Array.of(3));
    expect(average.flat[0]).toBe(3);
  });
});

describe('a running average that leaves out harmful weights', () => {
  /** The loss is the distance from 10. */
  const referenceLoss: LossAfterMerge = ([from], [to], share) => Math.abs(10 - (from! + share * (to! - from!)));
  function offer(average: RunningAverage, weight: number, times: number, isMerged: boolean): number {
    for (let i = 0; i < times; i++) average.observeUnlessHarmful(Float32Array.of(weight), isMerged, referenceLoss);
    return average.flat[0]!;
  }
  function at(weight: number): RunningAverage {
    const average = new RunningAverage(Float32Array.of(weight), true);
    offer(average, weight, 1, false);
    return average;
  }

  it('takes weights that improve it, even if they are worse than it by themselves', () => {
    expect(offer(at(8), 28, 1, false)).toBeCloseTo(9, 5);
  });

  it('never takes harmful weights that were trained without a merge', () => {
    expect(offer(at(10), 0, 1000, false)).toBe(10);
  });

  it('takes every twentieth of harmful weights that were merged', () => {
    const average = at(10);
    expect(offer(average, 0, 19, true)).toBe(10);
    expect(offer(average, 0, 1, true)).toBeCloseTo(9.5, 5);
    expect(offer(average, 0, 19, true)).toBeCloseTo(9.5, 5);
  });

  it.each(['restart', 'observe'] as const)('does not compare with its loss from before %s', (change) => {
    const average = at(10);
    average[change](Float32Array.of(-100));
    const before = average.flat[0]!;
    expect(offer(average, 5, 1, false)).toBeGreaterThan(before);
  });
});

describe('the loss gate', () => {
  const baselineLoss = Math.log(10);

  it('refuses a model that is far worse than the baseline', () => {
    const gate = new LossGate(baselineLoss);
    expect(gate.limit(0.1, 0.5)).toBeCloseTo(2 * baselineLoss, 10);
    // Who is worse off may take what is better than itself.
    expect(gate.limit(10, 0.5)).toBe(20);
  });

  it('becomes stricter as neighbours improve, but not for models with a tiny share', () => {
    const gate = new LossGate(baselineLoss);
    for (let i = 0; i < 32; i++) gate.remember(0.5 + 0.01 * (i % 10), 0.5);
    // The median is 0.55, the lowest tenth 0.50.
    expect(gate.limit(0.05, 0.5)).toBeCloseTo(0.75, 1);
    expect(gate.limit(0.05, 0.01)).toBeCloseTo(2 * baselineLoss, 10);
    for (let i = 0; i < 32; i++) gate.remember(0, 0.5);
    expect(gate.limit(0, 0.5)).toBeCloseTo(0.1 * baselineLoss, 10);
  });

  it('accepts a model that is no worse than the local one, whatever the others send', () => {
    const gate = new LossGate(baselineLoss);
    for (let i = 0; i < 32; i++) gate.remember(0.3, 0.5);
    expect(gate.limit(1.5, 0.5)).toBe(1.5);
  });

  it('is wide where honest models are far from each other', () => {
    const gate = new LossGate(baselineLoss);
    for (let i = 0; i < 32; i++) gate.remember(0.2 + 0.05 * (i % 16), 0.5);
    expect(gate.limit(0.1, 0.5)).toBeGreaterThan(0.95);
  });

  it('is narrow where all validators have the same kind of data, but not for models of users', () => {
    const gate = new LossGate(baselineLoss, true);
    for (let i = 0; i < 32; i++) gate.remember(0.2 + 0.01 * (i % 10), 0.5);
    // The median is 0.25, the lowest tenth 0.20.
    expect(gate.limit(0.05, 0.5)).toBeCloseTo(0.27, 1);
    expect(gate.limit(0.05, 0.5)).toBeLessThan(0.28);
    expect(gate.limit(0.05, 0.5, false)).toBeCloseTo(0.45, 1);
    // Where nearly every row is right, a little more of a small loss says nothing.
    for (let i = 0; i < 32; i++) gate.remember(0, 0.5);
    expect(gate.limit(0, 0.5)).toBeCloseTo(0.02 * baselineLoss, 10);
  });

  it('is not widened by bad models while they are less than half, accepted or refused', () => {
    const gate = new LossGate(baselineLoss);
    for (let i = 0; i < 32; i++) gate.remember([4, 0.11, 4.5, 0.1, 0.12][i % 5] ?? 0, 0.5);
    expect(gate.limit(0.05, 0.5)).toBeLessThan(0.3);
    for (let i = 0; i < 64; i++) gate.remember(i % 2 === 0 ? 100 : Number.NaN, 0.5);
    expect(gate.limit(0.05, 0.5)).toBeLessThan(0.3);
  });
});
