import { describe, expect, it } from 'vitest';
import type { Metrics, VersionFigures } from '../../../src/api/index.ts';
import { drawMarks, type Frame, marksOf, type UpdateCurve } from '../../../src/ui/page/curve-marks.ts';

const version = (updates: number, metrics: Metrics = { accuracy: 0.86 }): VersionFigures => ({
  ...{ cid: 'bafy', short: 'bafy', age: 1000 },
  updates,
  metrics,
});
/** Makes 10 updates in each unit of time. */
const curve: UpdateCurve = [50, 100, 200].map((at) => [at, at * 10]);
const frame: Frame = {
  left: 50,
  right: 400,
  top: 0,
  bottom: 200,
  x: (at) => at,
  y: (value) => 200 - 200 * value,
  mean: [],
};
const drawn = (servedVersion: VersionFigures) =>
  drawMarks(marksOf('accuracy', undefined, { servedVersion }, [curve]), frame, true);

describe('the mark of the served version', () => {
  it('is at the first point with the updates in its weights, and has its number', () => {
    expect(drawn(version(800))).toMatchObject([
      { kind: 'served', dot: { x: 100, y: 28 }, line: 'M100 28H400', label: { text: 'served version 1000' } },
    ]);
  });

  it('is a level line without a dot if the version is older than the curve', () => {
    const [mark] = drawn(version(100));
    expect([mark?.line, mark?.dot]).toEqual(['M50 28H400', undefined]);
  });

  it('is at the end of a curve that was read before the version was certified', () => {
    expect(drawn(version(2100))[0]?.dot?.x).toBe(200);
  });

  it('is an upright line until the version is measured', () => {
    expect(drawn(version(800, {}))[0]?.line).toBe('M100 0V200');
    expect(drawn(version(100, {}))).toEqual([]);
  });

  it('has its label apart from others at the same place', () => {
    const versions = { servedVersion: version(500, { accuracy: 0.5 }), heldBack: version(500, { accuracy: 0.5 }) };
    const marks = marksOf('accuracy', { metric: 'accuracy', value: 0.5 }, versions, [curve]);
    const places = drawMarks(marks, frame, true).map(({ label }) => [Math.round(label.x), label.y]);
    expect(places).toEqual([
      [54, 92],
      [54, 116],
      [152, 92],
    ]);
  });

  it('has its label where the mean is not', () => {
    const marks = marksOf('accuracy', undefined, { servedVersion: version(800) }, [curve]);
    const [mark] = drawMarks(
      marks,
      {
        ...frame,
        mean: [
          [50, 0.92],
          [400, 0.92],
        ],
      },
      true,
    );
    expect(mark?.label.y).toBeGreaterThan(28);
  });
});
