import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { valueAxis } from '../../../src/ui/page/value-axis.ts';

const labelsOf = (curves: readonly (readonly number[])[], isScore: boolean, marked: readonly number[] = []): string =>
  valueAxis({ curves, marked, isScore, steps: 5 })
    .ticks.map(({ text }) => text)
    .join(' ');
const settled = [0.83, 0.85, 0.84, 0.86, 0.87, 0.86, 0.85, 0.86];

describe('the axis of a learning curve', () => {
  it('shows the differences, with round ticks', () => {
    expect(labelsOf([settled], true)).toBe('0.83 0.84 0.85 0.86 0.87');
  });

  it('is not stretched by the first points, and says that they are cut off', () => {
    const options = { marked: [], isScore: true, steps: 5 };
    expect(valueAxis({ ...options, curves: [[0.1, 0.5, ...settled]] })).toMatchObject({ bottom: 0.83, cutsOff: true });
    expect(valueAxis({ ...options, curves: [settled] }).cutsOff).toBe(false);
    expect(labelsOf([[9, 2, 0.36, 0.34, 0.33, 0.33, 0.32]], false)).toBe('0.32 0.33 0.34 0.35 0.36');
  });

  it('has all of a curve that rises steadily', () => {
    expect(labelsOf([[0.1, 0.3, 0.5, 0.7, 0.9]], true)).toBe('0 0.2 0.4 0.6 0.8 1.0');
  });

  it('has the best values of a model that overfits soon after its start', () => {
    expect(labelsOf([[0.33, 0.69, 0.7, 0.71, 0.71]], false)).toBe('0.3 0.4 0.5 0.6 0.7 0.8');
  });

  it('has the target and the marked versions', () => {
    expect(labelsOf([settled], true, [0.95, 0.44])).toBe('0.4 0.6 0.8 1.0');
  });

  it('has a validator that is far behind, but none that reports nonsense', () => {
    expect(labelsOf([settled, settled, [0.5, 0.5]], true)).toBe('0.5 0.6 0.7 0.8 0.9');
    expect(labelsOf([settled, settled, [1e9, 1e9]], false)).toBe('0.83 0.84 0.85 0.86 0.87');
  });

  it('ends at 1 for a score, and starts at 0 for an error', () => {
    expect(labelsOf([[1, 1]], true)).toBe('0.990 0.992 0.994 0.996 0.998 1.000');
    expect(valueAxis({ curves: [[-40, 0.8]], marked: [], isScore: true, steps: 5 }).top).toBe(1);
    expect(labelsOf([[0, 0]], false)).toBe('0 0.2 0.4 0.6 0.8 1.0');
  });

  it('has a few different ticks and its marks, whatever validators report', () => {
    const curves = fc.array(fc.array(fc.double({ noNaN: true, noDefaultInfinity: true }), { minLength: 1 }));
    fc.assert(
      fc.property(curves, fc.integer({ min: 0, max: 1000 }), fc.boolean(), (all, thousandths, isScore) => {
        const mark = thousandths / 1000;
        const { bottom, top, ticks } = valueAxis({ curves: all, marked: [mark], isScore, steps: 5 });
        const slack = (top - bottom) * 1e-5;
        expect([bottom < top, bottom - slack <= mark, mark <= top + slack]).toEqual([true, true, true]);
        expect(new Set(ticks.map(({ text }) => text)).size).toBe(ticks.length);
        expect(ticks.length).toBeGreaterThanOrEqual(2);
        expect(ticks.length).toBeLessThanOrEqual(7);
      }),
    );
  });
});
