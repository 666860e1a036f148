/** Standardises features and labels for a network without bins, by numbers that others may read. Pure. */
import type { Dataset } from '../dataset.ts';
import { originsOf } from '../features.ts';
import type { InputScaling, Rows } from '../split.ts';
import { roundedTo, withDigits } from './round-numbers.ts';
import { labelMoments, type Moments, usualMoments } from './usual-moments.ts';

const scalingOf = ({ mean, deviation }: Moments) =>
  deviation > 1e-12
    ? { offset: roundedTo(mean, deviation / 10), factor: withDigits(1 / deviation, 2) }
    : { offset: 0, factor: 0 };

/**
 * The scaling ignores extreme values, so one of them could make training diverge. They are limited to the distance that a value can
 * have if all count for the deviation. @returns undefined if none is farther
 */
function limiterOf({ mean, deviation, reach }: Moments, rows: Rows): ((value: number) => number) | undefined {
  const most = Math.sqrt(rows.length) * deviation;
  return deviation > 0 && reach > most ? (value) => Math.max(mean - most, Math.min(mean + most, value)) : undefined;
}

function marked(table: Dataset, rows: Rows): Uint8Array {
  const marks = new Uint8Array(table.rows);
  for (const row of rows) marks[row] = 1;
  return marks;
}

/**
 * @param measured the same table, if reading it is to report progress
 * @returns the scaling, and a view of the table in which these rows have no extreme features. Other rows stay as they are
 */
export function usualScaling(
  table: Dataset,
  rows: Rows,
  measured = table,
): { readonly scaling: InputScaling; readonly table: Dataset } {
  const moments = usualMoments(measured, rows);
  const [each, origins] = [moments.map(scalingOf), originsOf(table.schema)];
  const scaling = {
    offset: each.map(({ offset }, i) => offset + (origins?.[i] ?? 0)),
    factor: each.map(({ factor }) => factor),
  };
  const limiters = moments.flatMap((one, feature) => {
    const limited = limiterOf(one, rows);
    return limited === undefined ? [] : { feature, limited };
  });
  if (limiters.length === 0) return { scaling, table };
  const isLimited = marked(table, rows);
  const read = (some: Int32Array): Float32Array => {
    const features = table.read(some);
    some.forEach((row, at) => {
      if (isLimited[row] === 0) return;
      for (const { feature, limited } of limiters) {
        const place = at * table.columns + feature;
        features[place] = limited(features[place] as number);
      }
    });
    return features;
  };
  return { scaling, table: { ...table, read } };
}

/** The same for the labels of a regression. */
export function usualTargetScaling(table: Dataset, rows: Rows) {
  const moments = labelMoments(table, rows);
  const { offset, factor } = scalingOf(moments);
  const [limited, isLimited] = [limiterOf(moments, rows), marked(table, rows)];
  const labels = limited && table.labels.map((label, row) => (isLimited[row] === 1 ? limited(label) : label));
  return { scaling: { offset, factor: factor || 1 }, table: labels === undefined ? table : { ...table, labels } };
}
