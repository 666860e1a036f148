/** Finds the values of a feature at which the label changes, as a decision tree on this one feature does. Pure. */
import type { Labels } from '../dataset.ts';
import { momentsOf, withoutOutliers } from './column-statistics.ts';

const MIN_LEAF_ROWS = 5;
const MAX_SPLITS = 32;
/** A gain must be this many standard deviations above that of chance. */
const SIGNIFICANCE = 5;

/** Each label as a vector with one entry that is not 0, scaled so that the gain of a random split has a chi-squared distribution. */
export interface Targets {
  readonly axes: Int32Array;
  readonly lengths: Float32Array;
  readonly dimensions: number;
}

/** @param classes 0 for regression */
export function targetsOf(labels: Labels, classes: number): Targets {
  const values = Float32Array.from(labels);
  if (classes === 0) {
    const usual = withoutOutliers(values);
    const { mean, deviation } = momentsOf(usual);
    const lengths = usual.map((label) => (label - mean) / (deviation || 1));
    return { axes: new Int32Array(labels.length), lengths, dimensions: 1 };
  }
  const counts = new Float64Array(classes);
  for (const label of labels) counts[label] = (counts[label] as number) + 1;
  const lengths = values.map((label) => Math.sqrt(labels.length / (counts[label] as number)));
  return { axes: Int32Array.from(labels), lengths, dimensions: classes };
}

export interface LabelSplit {
  /** The values on both sides of it. */
  readonly edges: readonly [number, number];
  /** The decrease of the squared error. */
  readonly gain: number;
}

/** The significant splits. The leaf with the highest gain is split first. */
export function labelSplits(values: Float32Array, targets: Targets): LabelSplit[] {
  const freedom = Math.max(1, targets.dimensions - 1);
  const minGain = freedom + SIGNIFICANCE * Math.sqrt(2 * freedom);
  const valueAt = (rows: Int32Array, at: number): number => values[rows[at] as number] as number;
  const leafOf = (rows: Int32Array) => {
    const [left, right] = [explained(rows, targets), explained(rows.toReversed(), targets)];
    let best = { rows, at: 0, gain: 0 };
    for (let at = MIN_LEAF_ROWS; at <= rows.length - MIN_LEAF_ROWS; at++) {
      const gain = (left[at] as number) + (right[rows.length - at] as number) - (left[rows.length] as number);
      if (gain > best.gain && valueAt(rows, at - 1) < valueAt(rows, at)) best = { rows, at, gain };
    }
    return best;
  };
  const leaves = [leafOf(Int32Array.from(values.keys()).sort((a, b) => (values[a] as number) - (values[b] as number)))];
  const splits: LabelSplit[] = [];
  while (splits.length < MAX_SPLITS) {
    const leaf = leaves.sort((a, b) => a.gain - b.gain).pop();
    if (leaf === undefined || leaf.gain < minGain) break;
    const { rows, at, gain } = leaf;
    splits.push({ edges: [valueAt(rows, at - 1), valueAt(rows, at)], gain });
    leaves.push(leafOf(rows.subarray(0, at)), leafOf(rows.subarray(at)));
  }
  return splits;
}

/** For each n, the sum of squares that the mean of the first n rows explains. */
function explained(rows: Int32Array, { axes, lengths, dimensions }: Targets): Float64Array {
  const sums = new Float64Array(dimensions);
  const result = new Float64Array(rows.length + 1);
  let squaredNorm = 0;
  rows.forEach((row, i) => {
    const axis = axes[row] as number;
    const length = lengths[row] as number;
    squaredNorm += length * (2 * (sums[axis] as number) + length);
    sums[axis] = (sums[axis] as number) + length;
    result[i + 1] = squaredNorm / (i + 1);
  });
  return result;
}
