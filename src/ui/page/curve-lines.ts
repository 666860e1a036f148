/** What the chart of a model draws: lines in pixels, their mean, the marks, and the ticks. Pure. */
import type { CurvePoint, MetricName, ModelCurves } from '../page-state.ts';
import { type CodeMetric, isCodeMetric, valueOfCodeMetric } from './code-metrics.ts';
import { type DrawnMark, drawMarks, type MarkedVersions, marksOf, type UpdateCurve } from './curve-marks.ts';
import { duration } from './format.ts';
import { linearScale, linePath, timeTicks } from './geometry.ts';
import { isScore } from './metrics.ts';
import { valueAxis, valueScale } from './value-axis.ts';

export interface Size {
  readonly width: number;
  readonly height: number;
}

export interface Drawing {
  /** Paths of the single validators, and of their mean. */
  readonly single: readonly string[];
  readonly mean: string;
  readonly marks: readonly DrawnMark[];
  /** Whether parts of the lines are beyond the axis. */
  readonly cutsOff: boolean;
  /** The end of the mean. */
  readonly end?: { readonly x: number; readonly y: number; readonly value: number };
  readonly rows: readonly { readonly y: number; readonly text: string }[];
  readonly columns: readonly { readonly x: number; readonly text: string }[];
  /** Time that the curves cover, ms. */
  readonly span: number;
}

/** Room for the numbers at the left, the times below, and the end of the lines. */
export const margin = { left: 52, right: 12, top: 12, bottom: 24 };
/** Minimum distance between two ticks of the time axis, in pixels. */
const TICK_WIDTH = 90;

/** The value of a metric at one point; undefined if it was not measured. */
export function valueAt(
  [, accuracy, loss, others, , ofCode]: CurvePoint,
  metric: MetricName | CodeMetric,
): number | undefined {
  if (isCodeMetric(metric)) return valueOfCodeMetric(ofCode, metric);
  return (metric === 'accuracy' ? accuracy : metric === 'loss' ? loss : others?.[metric]) ?? undefined;
}

/** Undefined if there are not two points yet. */
export function drawingOf(
  { lines, target }: ModelCurves,
  metric: MetricName | CodeMetric,
  { width, height }: Size,
  versions: MarkedVersions = {},
): Drawing | undefined {
  const series = lines
    .map(({ points }) =>
      points.flatMap((point) => {
        const value = valueAt(point, metric);
        return value === undefined ? [] : [[point[0], value] as const];
      }),
    )
    .filter((points) => points.length > 0);
  const times = series.flatMap((points) => points.map(([at]) => at));
  const [from, to] = [smallest(times), -smallest(times.map((at) => -at))];
  if (!(to > from)) return undefined;
  const isOfScore = !isCodeMetric(metric) && isScore(metric);
  const marks = isCodeMetric(metric)
    ? []
    : marksOf(
        metric,
        target,
        versions,
        lines.map(({ points }) => updatesOf(points)),
      );
  const axis = valueAxis({
    curves: series.map((points) => points.map(([, value]) => value)),
    marked: marks.flatMap(({ value }) => value ?? []),
    isScore: isOfScore,
    showsAll: isCodeMetric(metric),
    steps: 5,
  });
  const box = { left: margin.left, right: width - margin.right, top: margin.top, bottom: height - margin.bottom };
  const x = linearScale([from, to], [box.left, box.right]);
  const y = valueScale(axis, [box.bottom, box.top]);
  const ticks = timeTicks(to - from, Math.max(2, Math.floor((box.right - box.left) / TICK_WIDTH)));
  const mean = meanOf(series, from, to);
  const last = mean.at(-1);
  return {
    single: series.length > 1 ? series.map((points) => linePath(points, x, y)) : [],
    mean: linePath(mean, x, y),
    marks: drawMarks(marks, { ...box, x, y, mean }, isOfScore),
    cutsOff: axis.cutsOff,
    ...(last === undefined ? {} : { end: { x: x(last[0]), y: y(last[1]), value: last[1] } }),
    rows: axis.ticks.map(({ value, text }) => ({ y: y(value), text })),
    columns: ticks.map((after) => ({ x: x(from + after), text: duration(after) })),
    span: to - from,
  };
}

const updatesOf = (points: readonly CurvePoint[]): UpdateCurve =>
  points.flatMap(([at, , , , updates]) => (updates === undefined ? [] : [[at, updates] as const]));

/** The mean of all lines that have begun, at evenly spaced times. A line that has ended keeps its last value. */
function meanOf(
  series: readonly (readonly (readonly [number, number])[])[],
  from: number,
  to: number,
): readonly (readonly [number, number])[] {
  const [only] = series;
  if (series.length === 1 && only !== undefined) return only;
  const steps = 100;
  const places = series.map(() => 0);
  const mean: (readonly [number, number])[] = [];
  for (let step = 0; step <= steps; step += 1) {
    const at = from + ((to - from) * step) / steps;
    let total = 0;
    let begun = 0;
    for (const [index, points] of series.entries()) {
      let place = places[index] ?? 0;
      while ((points[place + 1]?.[0] ?? Number.POSITIVE_INFINITY) <= at) place += 1;
      places[index] = place;
      const [before, after] = [points[place], points[place + 1]];
      if (before === undefined || before[0] > at) continue;
      const part = after === undefined ? 0 : (at - before[0]) / (after[0] - before[0]);
      total += before[1] + part * ((after?.[1] ?? before[1]) - before[1]);
      begun += 1;
    }
    if (begun > 0) mean.push([at, total / begun]);
  }
  return mean;
}

const smallest = (values: readonly number[]): number =>
  values.reduce((least, value) => Math.min(least, value), Number.POSITIVE_INFINITY);
