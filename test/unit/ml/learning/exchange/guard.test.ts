import { describe, expect, it } from 'vitest';
import { Guard, NormClipper } from '../../../../../src/ml/learning/exchange/guard.ts';

describe('clipping', () => {
  it('does nothing for the first models, then limits the distance to the 30 % quantile', () => {
    const clipper = new NormClipper();
    for (let i = 1; i <= 16; i++) expect(clipper.clip(i)).toBe(1);
    // 30 % of 1..16 is 5.
    expect(clipper.clip(10)).toBe(0.5);
    expect(clipper.clip(4)).toBe(1);
  });

  it('follows a converging fleet, and is not widened by a few distant models', () => {
    const clipper = new NormClipper();
    for (let i = 0; i < 64; i++) clipper.clip(100);
    for (let i = 0; i < 64; i++) clipper.clip(i % 3 === 0 ? 1e9 : 1);
    expect(clipper.clip(10)).toBeCloseTo(0.1, 10);
  });

  it('does nothing where all models are equal', () => {
    const clipper = new NormClipper();
    for (let i = 0; i < 20; i++) clipper.clip(0);
    expect(clipper.clip(0)).toBe(1);
    expect(clipper.clip(5)).toBe(0);
  });
});

describe('the guard', () => {
  // The loss is the first weight.
  const judged = { baselineLoss: 1, referenceLoss: ([loss = 0]: Float32Array) => loss };
  const weights = (...values: number[]) => Float32Array.from(values);

  it('refuses models that are bad on the reference set, with the reason', () => {
    const guard = new Guard(judged, { clips: true, isIid: false });
    expect(guard.judge(weights(0.5, 0), weights(3, 0), 0.5, false, 1)).toMatchObject({
      strength: 0,
      gain: -2.5, // from 0.5 to 1.75, halfway
      reason: expect.stringContaining('its loss on the reference set is 3.00, the limit is 2.00'),
    });
    for (const loss of [Number.NaN, Number.POSITIVE_INFINITY, -1])
      expect(guard.judge(weights(0.5, 0), weights(loss, 0), 0.5, false, 1).gain).toBe(Number.NEGATIVE_INFINITY);
    expect(guard.judge(weights(0.5, 0), weights(Number.NaN, 0), 0.5, false, 1).strength).toBe(0);
  });

  it('does not evaluate its own weights for a model as good as the others, where all have the same kind of data', () => {
    const tried: number[] = [];
    const referenceLoss = ([loss = 0]: Float32Array): number => {
      tried.push(loss);
      return loss;
    };
    const triedFor = (guard: Guard, loss: number) => {
      tried.length = 0;
      const { gain, strength } = guard.judge(weights(0.25, 0), weights(loss, 0), 0.5, false, 1);
      return { gain, strength, tried: [...tried] };
    };
    const [isIid, unlike] = [true, false].map(
      (isIid) => new Guard({ baselineLoss: 1, referenceLoss }, { clips: false, isIid }),
    );
    for (const guard of [isIid!, unlike!]) for (let i = 0; i < 8; i++) triedFor(guard, 0.5);
    expect(triedFor(isIid!, 0.5)).toEqual({ gain: 0, strength: 1, tried: [0.5] });
    expect(triedFor(isIid!, 0.75)).toEqual({ gain: -1, strength: 0, tried: [0.75, 0.25, 0.5] });
    expect(triedFor(unlike!, 0.5)).toEqual({ gain: -0.5, strength: 1, tried: [0.5, 0.25, 0.375] });
  });

  it('judges a merge without a copy of the weights if the trainee can', () => {
    const inPlace = {
      ...judged,
      mergedReferenceLoss: ([own = 0]: Float32Array, [other = 0]: Float32Array, share: number) => own + share * other,
    };
    expect(new Guard(inPlace, { clips: false, isIid: false }).judge(weights(0.5), weights(1), 0.5, false, 1).gain).toBe(
      -1,
    );
  });

  it('accepts a bad model that improves the local one, unless all have the same kind of data', () => {
    // What is wanted is 1: ours has too little of it, and theirs far too much.
    const valley = { baselineLoss: 1, referenceLoss: ([at = 0]: Float32Array) => Math.abs(at - 1) };
    const [own, received] = [weights(0), weights(3.5)];
    const met = { clips: false, isIid: false };
    expect(new Guard(valley, met).judge(own, received, 0.5, false, 1)).toMatchObject({ gain: 0.25, strength: 1 });
    const isIid = new Guard(valley, { ...met, isIid: true });
    expect(isIid.judge(own, received, 0.5, false, 1)).toMatchObject({ gain: 0.25, strength: 0 });
    expect(isIid.judge(own, received, 0.5, false, 1, false).strength).toBe(1); // a user's, who has rows of its own
    // It is of no use whole, and hardly counts where it is young.
    expect(new Guard(valley, met).judge(own, received, 1, false, 1)).toMatchObject({ gain: -1.5, strength: 0 });
    expect(new Guard(valley, met).judge(own, received, 0.01, false, 1).gain).toBe(-1.5);
  });

  describe('with a model that is too bad', () => {
    /** The local loss is 0.5, the limit 2. The second weight decides how near the models are, relative to their norm. */
    const judge = (loss: number, { norm = 100, isIid = false, isWhole = false, isFromNeighbour = true } = {}) =>
      new Guard(judged, { clips: false, isIid }).judge(
        weights(0.5, norm),
        weights(loss, norm),
        0.5,
        isWhole,
        1,
        isFromNeighbour,
      );

    it('goes a half or a quarter of the way if that is good enough, and rates the whole model', () => {
      expect(judge(3)).toEqual({ distance: expect.any(Number), gain: -2.5, strength: 0.5 });
      expect(judge(6).strength).toBe(0.25);
      expect(judge(7)).toMatchObject({ strength: 0, reason: expect.any(String) });
    });

    it.each([
      ['it is far away', { norm: 1 }],
      ['all have the same kind of data', { isIid: true }],
      ['it would replace the own one', { isWhole: true }],
      ['a user sent it', { isFromNeighbour: false }],
    ])('refuses it if %s', (_, terms) => {
      expect(judge(3, terms)).toMatchObject({ strength: 0, reason: expect.any(String) });
    });
  });

  describe('in a fleet whose loss is almost 0', () => {
    /** Judges a model with this loss, after whose merge the local loss of 0.001 would be `merged`. */
    function judge(loss: number, merged: number, isIid = true) {
      const guard = new Guard({ ...judged, mergedReferenceLoss: () => merged }, { clips: false, isIid });
      for (let i = 0; i < 8; i++) guard.judge(weights(0.001), weights(0.001), 0.5, false, 1);
      return guard.judge(weights(0.001), weights(loss), 0.5, false, 1);
    }

    it('accepts a worse model if the loss stays negligible, and does not blame its sender', () => {
      expect(judge(0.3, 0.01)).toMatchObject({ gain: 0, strength: 1 });
      expect(judge(0.05, 0.01, false)).toMatchObject({ gain: 0, strength: 1 });
    });

    it('refuses it if the loss rises further, or if it is no better than the baseline', () => {
      expect(judge(0.3, 0.04)).toMatchObject({ gain: -1, strength: 0 });
      expect(judge(1.5, 0.01).strength).toBe(0);
    });
  });

  it('limits the strength by clipping and by the reputation of the sender', () => {
    const guard = new Guard(judged, { clips: true, isIid: false });
    for (let i = 0; i < 20; i++) guard.judge(weights(0.5, 1), weights(0.5, 2), 0.5, false, 1);
    expect(guard.judge(weights(0.5, 1), weights(0.5, 5), 0.5, false, 1).strength).toBeCloseTo(0.25, 6);
    expect(guard.judge(weights(0.5, 1), weights(0.5, 5), 0.5, false, 0.5).strength).toBeCloseTo(0.125, 6);
    expect(
      new Guard(judged, { clips: false, isIid: false }).judge(weights(0.5, 1), weights(0.5, 500), 0.5, false, 1)
        .strength,
    ).toBe(1);
  });

  it('does not clip a model that replaces the local one', () => {
    const guard = new Guard(judged, { clips: true, isIid: false });
    for (let i = 0; i < 20; i++) guard.judge(weights(0.5, 1), weights(0.5, 2), 0.5, false, 1);
    expect(guard.judge(weights(0.5, 1), weights(0.5, 50), 1, true, 0.5).strength).toBe(1);
  });
});
