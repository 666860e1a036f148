import { describe, expect, it } from 'vitest';
import { CurvatureCheck } from '../../../../../src/ml/learning/exchange/curvature.ts';

let evaluations = 0;
/** The loss bends sharply along the first weight, and hardly along the second. Along the third it falls in a straight line. */
const trainee = {
  baselineLoss: 2,
  referenceLoss: ([sharp = 0, flat = 0, progress = 0]: Float32Array): number => {
    evaluations++;
    return 1 + sharp ** 2 + 0.01 * flat ** 2 - 0.1 * progress;
  },
};
const own = Float32Array.of(1, 0, 0);
const trained = (nth: number): Float32Array => Float32Array.of(nth % 2 === 0 ? -1 : 1, 0, 0);
const poisoned = Float32Array.of(0, 1, 0);

const weightOf = (check: CurvatureCheck, received: Float32Array, sender = 'new'): number =>
  check.weigh({ received, own, sender }, 1);

/** Has received this many honest models from these senders, in turn. */
function knowing(models: number, senders: readonly string[] = ['a', 'b', 'c']): CurvatureCheck {
  const check = new CurvatureCheck(trainee);
  check.reset(new Float32Array(3));
  for (let nth = 0; nth < models; nth++) weightOf(check, trained(nth), senders[nth % senders.length]);
  return check;
}

describe('the check of curvature', () => {
  it.each([0, 12])('tells poison from training at the same distance, after %i models', (models) => {
    expect(weightOf(knowing(models), trained(0))).toBe(1);
    expect(weightOf(knowing(models), poisoned)).toBeLessThan(0.001);
  });

  it('finds poison that is nearer than honest models', () => {
    expect(weightOf(knowing(12), Float32Array.of(0, 0.3, 0))).toBeLessThan(0.01);
  });

  it('gives no credit for earlier honest models', () => {
    expect(weightOf(knowing(12), poisoned, 'a')).toBeLessThan(0.001);
  });

  it('does not get used to a sender that sends most models', () => {
    const check = knowing(12);
    for (let nth = 0; nth < 24; nth++) expect(weightOf(check, poisoned)).toBeLessThan(0.001);
  });

  it('lets a model count fully that has learned much more', () => {
    expect(weightOf(knowing(12), Float32Array.of(0, 0, 5))).toBe(1);
  });

  it('does not let one of two senders shut the other out', () => {
    expect(weightOf(knowing(12, ['a']), poisoned, 'b')).toBe(1);
  });

  it('forgets senders that have left', () => {
    const check = knowing(12);
    for (let nth = 0; nth < 32; nth++) weightOf(check, poisoned);
    expect(weightOf(check, poisoned)).toBe(1);
  });

  it('lets the centre itself count fully', () => {
    expect(weightOf(knowing(0), new Float32Array(3))).toBe(1);
  });

  it('measures from the new weights after a reset', () => {
    const check = knowing(12);
    check.reset(Float32Array.of(0, 50, 0));
    expect(check.weigh({ received: Float32Array.of(-1, 50, 0), own: Float32Array.of(1, 50, 0) }, 1)).toBe(1);
    expect(check.weigh({ received: Float32Array.of(0, 53, 0), own: Float32Array.of(1, 50, 0) }, 1)).toBeLessThan(0.001);
  });

  it('evaluates the reference set twice for an honest model', () => {
    const check = knowing(12);
    evaluations = 0;
    weightOf(check, trained(0));
    expect(evaluations).toBe(2);
  });
});
