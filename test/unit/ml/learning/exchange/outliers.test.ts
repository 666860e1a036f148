import { describe, expect, it } from 'vitest';
import { Outliers } from '../../../../../src/ml/learning/exchange/outliers.ts';
import { outliersOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import { digitsSpec } from '../fleet.ts';

// The loss is the first weight.
const trainee = { baselineLoss: 1, referenceLoss: ([loss = 0]: Float32Array) => loss };
const [good, bad] = [Float32Array.of(0.1), Float32Array.of(1)];
const arriving = (received: Float32Array) => ({ received, own: good });

/** Has received models at these distances. */
function knowing(distances: readonly number[]): Outliers {
  const outliers = new Outliers(trainee);
  for (const distance of distances) outliers.weigh(distance, arriving(bad), good);
  return outliers;
}
const times = (count: number, ...distances: number[]): number[] => Array(count).fill(distances).flat();

describe('a model that is further away than most', () => {
  it('counts fully until eight models were received', () => {
    expect(knowing(times(7, 0.2)).weigh(100, arriving(bad), good)).toBe(1);
    expect(knowing(times(8, 0.2)).weigh(100, arriving(bad), good)).toBeCloseTo(0, 9);
  });

  it('moves the weights less, the further away it is, also if a third of all models are so', () => {
    const weight = (distance: number): number => knowing(times(20, 0.2, 0.2, 5)).weigh(distance, arriving(bad), good);
    expect(weight(0.3)).toBe(1);
    expect(weight(0.6)).toBeCloseTo(1 / 16, 9);
    expect(1.2 * weight(1.2)).toBeLessThan(0.6 * weight(0.6));
  });

  it('counts fully if it is near, however close the others are', () => {
    expect(knowing(times(20, 0)).weigh(0.2, arriving(bad), good)).toBe(1);
  });

  it('counts fully if it is better than the served model', () => {
    expect(knowing(times(20, 0.2)).weigh(5, arriving(good), bad)).toBe(1);
  });

  it('counts fully once most models are as far away', () => {
    expect(knowing([...times(200, 0.2), ...times(33, 5)]).weigh(5, arriving(bad), good)).toBe(1);
  });

  it.each<[string, object, boolean]>([
    ['byLabel', {}, true],
    ['own', { strategy: 'outer' }, true],
    ['iid', {}, false],
    ['byLabel', { clip: 'none' }, false],
    ['byLabel', { compression: { partitions: 4 } }, false],
    ['byLabel', { strategy: 'grouped' }, false],
  ])('counts less with partition %s and %o: %s', (partition, learning, isWeighed) => {
    expect(outliersOf(digitsSpec({ data: { partition }, learning }), trainee) !== undefined).toBe(isWeighed);
  });
});
