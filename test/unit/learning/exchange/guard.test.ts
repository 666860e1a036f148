import { describe, expect, it } from 'vitest';
import { Ball, Guard } from '../../../../src/learning/exchange/guard.ts';

describe('clipping', () => {
  it('does nothing for the first models, then limits the distance to the 30 % quantile', () => {
    const ball = new Ball();
    for (let i = 1; i <= 16; i++) expect(ball.clip(i)).toBe(1);
    // 30 % of 1..16 is 5.
    expect(ball.clip(10)).toBe(0.5);
    expect(ball.clip(4)).toBe(1);
  });

  it('follows a converging fleet, and is not widened by a few distant models', () => {
    const ball = new Ball();
    for (let i = 0; i < 64; i++) ball.clip(100);
    for (let i = 0; i < 64; i++) ball.clip(i % 3 === 0 ? 1e9 : 1);
    expect(ball.clip(10)).toBeCloseTo(0.1, 10);
  });

  it('does nothing where all models are equal', () => {
    const ball = new Ball();
    for (let i = 0; i < 20; i++) ball.clip(0);
    expect(ball.clip(0)).toBe(1);
    expect(ball.clip(5)).toBe(0);
  });
});

describe('the guard', () => {
  // The loss is the first weight.
  const judged = { guessing: 1, probe: ([loss = 0]: Float32Array) => loss };
  const weights = (...values: number[]) => Float32Array.from(values);

  it('refuses models that are bad on the probe, with the reason', () => {
    const guard = new Guard(judged, { clips: true, alike: false });
    expect(guard.judge(weights(0.5, 0), weights(3, 0), 0.5, false, 1)).toMatchObject({
      force: 0,
      gain: -2.5, // from 0.5 to 1.75, halfway
      reason: expect.stringContaining('its loss on the shared probe is 3.00, the limit is 2.00'),
    });
    for (const loss of [Number.NaN, Number.POSITIVE_INFINITY, -1])
      expect(guard.judge(weights(0.5, 0), weights(loss, 0), 0.5, false, 1).gain).toBe(Number.NEGATIVE_INFINITY);
    expect(guard.judge(weights(0.5, 0), weights(Number.NaN, 0), 0.5, false, 1).force).toBe(0);
  });

  it('does not evaluate its own weights for a model as good as the others, where all have the same kind of data', () => {
    const tried: number[] = [];
    const probe = ([loss = 0]: Float32Array): number => {
      tried.push(loss);
      return loss;
    };
    const triedFor = (guard: Guard, loss: number) => {
      tried.length = 0;
      const { gain, force } = guard.judge(weights(0.25, 0), weights(loss, 0), 0.5, false, 1);
      return { gain, force, tried: [...tried] };
    };
    const [alike, unlike] = [true, false].map((alike) => new Guard({ guessing: 1, probe }, { clips: false, alike }));
    for (const guard of [alike!, unlike!]) for (let i = 0; i < 8; i++) triedFor(guard, 0.5);
    expect(triedFor(alike!, 0.5)).toEqual({ gain: 0, force: 1, tried: [0.5] });
    expect(triedFor(alike!, 0.75)).toEqual({ gain: -1, force: 0, tried: [0.75, 0.25, 0.5] });
    expect(triedFor(unlike!, 0.5)).toEqual({ gain: -0.5, force: 1, tried: [0.5, 0.25, 0.375] });
  });

  it('judges a merge without a copy of the weights if the trainee can', () => {
    const inPlace = {
      ...judged,
      probeMerged: ([own = 0]: Float32Array, [other = 0]: Float32Array, share: number) => own + share * other,
    };
    expect(new Guard(inPlace, { clips: false, alike: false }).judge(weights(0.5), weights(1), 0.5, false, 1).gain).toBe(
      -1,
    );
  });

  it('accepts a bad model that improves the own one, unless all have the same kind of data', () => {
    // What is wanted is 1: ours has too little of it, and theirs far too much.
    const valley = { guessing: 1, probe: ([at = 0]: Float32Array) => Math.abs(at - 1) };
    const [own, received] = [weights(0), weights(3.5)];
    const met = { clips: false, alike: false };
    expect(new Guard(valley, met).judge(own, received, 0.5, false, 1)).toMatchObject({ gain: 0.25, force: 1 });
    const alike = new Guard(valley, { ...met, alike: true });
    expect(alike.judge(own, received, 0.5, false, 1)).toMatchObject({ gain: 0.25, force: 0 });
    expect(alike.judge(own, received, 0.5, false, 1, false).force).toBe(1); // a user's, who has rows of its own
    // It is of no use whole, and hardly counts where it is young.
    expect(new Guard(valley, met).judge(own, received, 1, false, 1)).toMatchObject({ gain: -1.5, force: 0 });
    expect(new Guard(valley, met).judge(own, received, 0.01, false, 1).gain).toBe(-1.5);
  });

  describe('with a model that is too bad', () => {
    /** The own loss is 0.5, the limit 2. The second weight decides how near the models are, relative to their norm. */
    const judge = (loss: number, { norm = 100, alike = false, isWhole = false, isNeighbours = true } = {}) =>
      new Guard(judged, { clips: false, alike }).judge(
        weights(0.5, norm),
        weights(loss, norm),
        0.5,
        isWhole,
        1,
        isNeighbours,
      );

    it('goes a half or a quarter of the way if that is good enough, and rates the whole model', () => {
      expect(judge(3)).toEqual({ distance: expect.any(Number), gain: -2.5, force: 0.5 });
      expect(judge(6).force).toBe(0.25);
      expect(judge(7)).toMatchObject({ force: 0, reason: expect.any(String) });
    });

    it.each([
      ['it is far away', { norm: 1 }],
      ['all have the same kind of data', { alike: true }],
      ['it would replace the own one', { isWhole: true }],
      ['a user sent it', { isNeighbours: false }],
    ])('refuses it if %s', (_, terms) => {
      expect(judge(3, terms)).toMatchObject({ force: 0, reason: expect.any(String) });
    });
  });

  describe('in a fleet whose loss is almost 0', () => {
    /** Judges a model with this loss, after whose merge the own loss of 0.001 would be `merged`. */
    function judge(loss: number, merged: number, alike = true) {
      const guard = new Guard({ ...judged, probeMerged: () => merged }, { clips: false, alike });
      for (let i = 0; i < 8; i++) guard.judge(weights(0.001), weights(0.001), 0.5, false, 1);
      return guard.judge(weights(0.001), weights(loss), 0.5, false, 1);
    }

    it('accepts a worse model if the loss stays negligible, and does not blame its sender', () => {
      expect(judge(0.3, 0.01)).toMatchObject({ gain: 0, force: 1 });
      expect(judge(0.05, 0.01, false)).toMatchObject({ gain: 0, force: 1 });
    });

    it('refuses it if the loss rises further, or if it is no better than guessing', () => {
      expect(judge(0.3, 0.04)).toMatchObject({ gain: -1, force: 0 });
      expect(judge(1.5, 0.01).force).toBe(0);
    });
  });

  it('limits the force by clipping and by the reputation of the sender', () => {
    const guard = new Guard(judged, { clips: true, alike: false });
    for (let i = 0; i < 20; i++) guard.judge(weights(0.5, 1), weights(0.5, 2), 0.5, false, 1);
    expect(guard.judge(weights(0.5, 1), weights(0.5, 5), 0.5, false, 1).force).toBeCloseTo(0.25, 6);
    expect(guard.judge(weights(0.5, 1), weights(0.5, 5), 0.5, false, 0.5).force).toBeCloseTo(0.125, 6);
    expect(
      new Guard(judged, { clips: false, alike: false }).judge(weights(0.5, 1), weights(0.5, 500), 0.5, false, 1).force,
    ).toBe(1);
  });

  it('does not clip a model that replaces the own one', () => {
    const guard = new Guard(judged, { clips: true, alike: false });
    for (let i = 0; i < 20; i++) guard.judge(weights(0.5, 1), weights(0.5, 2), 0.5, false, 1);
    expect(guard.judge(weights(0.5, 1), weights(0.5, 50), 1, true, 0.5).force).toBe(1);
  });
});
