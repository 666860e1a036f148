/** Where the target, the served version and a held-back one are marked on a learning curve, for the page and for `murmur plot`. Pure. */
import type { MetricName, VersionFigures, VersionsOfModel } from '../page-state.ts';
import { px, type Scale } from './geometry.ts';

/** The versions that a curve marks. */
export type MarkedVersions = Pick<VersionsOfModel, 'servedVersion' | 'heldBack'>;

/** The number of updates on one validator over time, oldest first. */
export type UpdateCurve = readonly (readonly [at: number, updates: number])[];

export interface Mark {
  readonly kind: 'target' | 'served' | 'held-back';
  readonly text: string;
  /** When training had made the updates in the version's weights. Absent if that was before the curves begin. */
  readonly at: number | undefined;
  /** Absent if the version has no value for the metric yet. */
  readonly value: number | undefined;
}

/** A mark in pixels. */
export interface DrawnMark {
  readonly kind: Mark['kind'];
  /** Path data of its line: level from the mark to the right edge, or upright if it has no value. */
  readonly line: string;
  readonly dot?: Point;
  /** The start of the label's baseline. */
  readonly label: Point & { readonly text: string };
}

interface Point {
  readonly x: number;
  readonly y: number;
}

interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

/** The area of the curves, and how times and values are mapped to it. */
export interface Frame extends Box {
  readonly x: Scale;
  readonly y: Scale;
  /** The bold line, which labels avoid. */
  readonly mean: readonly (readonly [at: number, value: number])[];
}

/** Estimated size of the letters of a label, and its distance from its mark, in pixels. */
const LETTER = { width: 6.6, height: 14, descent: 3 };
const LABEL_GAP = 5;

/** The marks for one metric. A version has the value that was measured for it, which need not be on any validator's curve. */
export function marksOf(
  metric: MetricName,
  target: { readonly metric: MetricName; readonly value: number } | undefined,
  { servedVersion, heldBack }: MarkedVersions,
  curves: readonly UpdateCurve[],
): readonly Mark[] {
  const marks: Mark[] = [];
  const add = (kind: Mark['kind'], text: string, { age, updates, metrics }: VersionFigures): void => {
    const [at, value] = [timeOfUpdates(updates, curves), metrics[metric]];
    // The base of a pretrained model has the number 0, and is no result of the training.
    if (age > 0 && (at ?? value) !== undefined) marks.push({ kind, text: `${text} version ${age}`, at, value });
  };
  if (target?.metric === metric)
    marks.push({ kind: 'target', text: `target ${target.value}`, at: undefined, value: target.value });
  if (servedVersion !== undefined) add('served', 'served', servedVersion);
  if (heldBack !== undefined) add('held-back', 'held-back', heldBack);
  return marks;
}

/**
 * When validators first reported a number of updates: the median. If none has, the curves are some seconds old, and it is their end. Times
 * between points are not estimated, since training may have paused there for days.
 */
function timeOfUpdates(updates: number, curves: readonly UpdateCurve[]): number | undefined {
  const points = curves.flat();
  if (points.length > 0 && points.every(([, made]) => made < updates)) return Math.max(...points.map(([at]) => at));
  const times = curves.flatMap((curve) => {
    const isEarlier = (curve[0]?.[1] ?? 0) > updates;
    return isEarlier ? [] : (curve.find(([, made]) => made >= updates)?.[0] ?? []);
  });
  return times.toSorted((a, b) => a - b)[times.length >> 1];
}

/** @param isScore labels go above their marks for a score and below for an error, where curves rarely are */
export function drawMarks(marks: readonly Mark[], frame: Frame, isScore: boolean): readonly DrawnMark[] {
  const placed = marks.map((mark) => ({
    ...mark,
    x: mark.at === undefined ? frame.left : Math.max(frame.left, Math.min(frame.right, frame.x(mark.at))),
    y: mark.value === undefined ? frame.top : frame.y(mark.value),
  }));
  const mean = frame.mean.map(([at, value]) => ({ x: frame.x(at), y: frame.y(value) }));
  const lines = [
    ...mean.map((point, index) => boxBetween(point, mean[index + 1] ?? point)),
    ...placed.map(({ x, y }) => boxBetween({ x, y }, { x: frame.right, y })),
  ];
  const labels: Box[] = [];
  return placed.map(({ kind, text, at, value, x, y }) => {
    const places = placesFor({ x, y }, text.length * LETTER.width, isScore, frame);
    const free = places.filter((place) => !labels.some((label) => overlap(place, label)));
    const box = free.find((place) => !lines.some((line) => overlap(place, line))) ?? free[0] ?? places[0];
    if (box !== undefined) labels.push(box);
    return {
      kind,
      line: `M${px(x)} ${px(y)}${value === undefined ? `V${px(frame.bottom)}` : `H${px(frame.right)}`}`,
      label: { x: box?.left ?? x, y: (box?.bottom ?? y) - LETTER.descent, text },
      ...(at !== undefined && value !== undefined && { dot: { x, y } }),
    };
  });
}

/** Where the label of a mark can be, best first: beside the mark, further along its line, and then a row further away. */
function placesFor(mark: Point, width: number, prefersAbove: boolean, frame: Box): readonly Box[] {
  const centres = [0, 0.25, 0.5, 0.75, 1].map((share) => mark.x + share * (frame.right - mark.x));
  const lefts = centres.map((centre) => Math.max(frame.left + 4, Math.min(centre - width / 2, frame.right - width)));
  return [0, 1, 2].flatMap((row) => {
    const gap = LABEL_GAP + row * LETTER.height;
    const [above, below] = [mark.y - gap - LETTER.height, mark.y + gap];
    const tops = (prefersAbove ? [above, below] : [below, above]).filter(
      (top) => top >= frame.top - LABEL_GAP && top + LETTER.height <= frame.bottom,
    );
    return lefts.flatMap((left) =>
      tops.map((top) => ({ left, top, right: left + width, bottom: top + LETTER.height })),
    );
  });
}

const boxBetween = (a: Point, b: Point): Box => ({
  left: Math.min(a.x, b.x),
  top: Math.min(a.y, b.y),
  right: Math.max(a.x, b.x),
  bottom: Math.max(a.y, b.y),
});

const overlap = (a: Box, b: Box): boolean =>
  a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
