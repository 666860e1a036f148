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
  readonly dot?: { readonly x: number; readonly y: number };
  /** The start of the label's baseline. */
  readonly label: { readonly x: number; readonly y: number; readonly text: string };
}

/** The area of the curves, and how times and values are mapped to it. */
export interface Frame {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
  readonly x: Scale;
  readonly y: Scale;
}

/** Estimated size of the letters of a label, in pixels. */
const LETTER = { width: 6.6, height: 14 };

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

/** When validators reached a number of updates: the median. If none has, the curves are some seconds old, and it is their end. */
function timeOfUpdates(updates: number, curves: readonly UpdateCurve[]): number | undefined {
  const points = curves.flat();
  if (points.length > 0 && points.every(([, made]) => made < updates)) return Math.max(...points.map(([at]) => at));
  const times = curves.flatMap((curve) => {
    const index = curve.findIndex(([, made]) => made >= updates);
    const [before, after] = [curve[index - 1], curve[index]];
    if (after?.[1] === updates) return [after[0]];
    if (before === undefined || after === undefined) return [];
    return [before[0] + ((after[0] - before[0]) * (updates - before[1])) / (after[1] - before[1])];
  });
  return times.toSorted((a, b) => a - b)[times.length >> 1];
}

/** @param isScore labels go above their marks for a score and below for an error, where curves rarely are */
export function drawMarks(marks: readonly Mark[], frame: Frame, isScore: boolean): readonly DrawnMark[] {
  const drawn: DrawnMark[] = [];
  for (const { kind, text, at, value } of marks) {
    const x = at === undefined ? frame.left : Math.max(frame.left, Math.min(frame.right, frame.x(at)));
    const y = value === undefined ? frame.top : frame.y(value);
    const line = `M${px(x)} ${px(y)}${value === undefined ? `V${px(frame.bottom)}` : `H${px(frame.right)}`}`;
    const others = drawn.map(({ label }) => label);
    const label = placeLabel({ x, y, text }, others, frame, isScore);
    drawn.push({ kind, line, label, ...(at !== undefined && value !== undefined && { dot: { x, y } }) });
  }
  return drawn;
}

type Label = DrawnMark['label'];

const widthOf = ({ text }: Label): number => text.length * LETTER.width;

/** The nearest place above or below a mark that is inside the frame, and that no other label has. */
function placeLabel(mark: Label, others: readonly Label[], frame: Frame, prefersAbove: boolean): Label {
  const width = widthOf(mark);
  const x = Math.max(frame.left + 4, Math.min(mark.x - width / 2, frame.right - width));
  const heights = [0, 1, 2].flatMap((row) => {
    const [above, below] = [mark.y - 8 - row * LETTER.height, mark.y + 17 + row * LETTER.height];
    return prefersAbove ? [above, below] : [below, above];
  });
  const overlaps = (other: Label, y: number): boolean =>
    Math.abs(other.y - y) < LETTER.height && x < other.x + widthOf(other) + 4 && other.x < x + width + 4;
  const isFree = (y: number): boolean =>
    y >= frame.top + 8 && y <= frame.bottom - 2 && !others.some((other) => overlaps(other, y));
  return { x, y: heights.find(isFree) ?? mark.y, text: mark.text };
}
