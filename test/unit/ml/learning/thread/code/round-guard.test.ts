import { describe, expect, it } from 'vitest';
import { RoundGuard } from '../../../../../../src/ml/learning/thread/code/round-guard.ts';

/** The round began at 4 and has led to 3. The loss is the distance from 0, and NaN at 3.5. */
function guardOf(clips = true) {
  const evaluated: number[] = [];
  const referenceLoss = ([weight = 0]: Float32Array): number => {
    if (weight !== 4) evaluated.push(weight);
    return weight === 3.5 ? Number.NaN : Math.abs(weight);
  };
  const guard = new RoundGuard({
    trainee: { baselineLoss: 5, referenceLoss },
    settled: () => Float32Array.of(4),
    clips,
  });
  const judge = (received: number) => guard.judge(Float32Array.of(3), Float32Array.of(received), 0.5, false, 1);
  return { guard, judge, evaluated };
}

describe('the guard of rounds', () => {
  it('takes near weights without an evaluation, although they are worse here', () => {
    const { judge, evaluated } = guardOf();
    expect(judge(5.5)).toMatchObject({ strength: 1, gain: 0 });
    expect(evaluated).toEqual([]);
  });

  it.each([
    ['takes far weights that help', -3, 1],
    ['clips far weights that do not', 8, 0.25],
    ['refuses them beyond twice the radius', 8.5, 0],
    ['refuses those that improve only on the start of the round', -10, 0],
  ])('%s', (_, received, strength) => {
    expect(guardOf().judge(received).strength).toBe(strength);
  });

  it('does not let a single sender widen the radius', () => {
    const { judge } = guardOf();
    expect([judge(12), judge(12), judge(12)].map(({ strength }) => strength)).toEqual([0, 0, 0]);
  });

  it('refuses only harmful merges with clip: none', () => {
    expect([12, 100].map((received) => guardOf(false).judge(received).strength)).toEqual([1, 0]);
  });

  it('undoes a round that near weights have harmed, and refuses them in the next', () => {
    const { guard, judge } = guardOf();
    expect(judge(4).strength).toBe(1);
    expect(guard.settles(() => Number.NaN)).toBe(false);
    expect(judge(4).reason).toContain('NaN');
    expect(judge(2).strength).toBe(1);
  });

  it('does not forget a harmful round after a harmless one', () => {
    const { guard, judge } = guardOf();
    judge(4);
    guard.settles(() => Number.NaN);
    judge(2);
    expect(guard.settles(() => 2.5)).toBe(true);
    expect(judge(4).reason).toContain('NaN');
  });
});
