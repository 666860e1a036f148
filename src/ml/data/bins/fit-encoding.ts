/** Chooses the ramps of a table. All operations are exactly rounded, so every processor gets the same ones. Pure. */

import type { DataSchema } from '../../../api/index.ts';
import { CALENDAR } from '../calendar.ts';
import type { Dataset } from '../dataset.ts';
import { hasCalendar, originsOf, startsOf } from '../features.ts';
import { coarsened } from '../few-rows/coarsened.ts';
import { labelsAt } from '../label-arrays.ts';
import type { SourceColumn } from '../schema.ts';
import type { InputScaling, Rows } from '../split.ts';
import { columnsOf, momentsOf, quantileEdges, sampledRows, withoutOutliers } from './column-statistics.ts';
import type { Encoding, Ramp } from './encoding.ts';
import { labelSplits, type Targets, targetsOf } from './label-splits.ts';

/** The cost of a step grows with the bins of all features together. */
const MAX_QUANTILE_BINS = { feature: 8, table: 256 } as const;
const MAX_SPLITS = 128;
/** The standard deviation of a ramp over a whole feature, and the height of one for a feature with two values. */
const SPREAD = 0.5;
/** As a share of a bin's width. It limits the height of a ramp that few rows reach. */
const MIN_DEVIATION = 0.01;
/** For a declared column without bins, in standard deviations. */
const DEFAULT_EDGES = [-2, -1.2, -0.7, -0.3, 0, 0.3, 0.7, 1.2, 2];

export interface FitOptions {
  /** `data.scale`. Default: features are standardised without their outliers. */
  readonly scale: number | undefined;
  /** Whether the model is trained on other tables, which can have a wider range. */
  readonly hasOtherRows: boolean;
  /** Whether edges may be the values of single rows. */
  readonly isPublic?: boolean;
}

/** The scaling and the ramps that follow from these rows and their labels. */
export function fitEncoding(
  table: Dataset,
  rows: Rows,
  { scale, hasOtherRows, isPublic = false }: FitOptions,
): { readonly scaling: InputScaling; readonly encoding: Encoding } {
  const sample = sampledRows(rows, table.columns);
  const features = columnsOf(table, sample).map((values) =>
    scaledFeature(isPublic ? values : coarsened(values, table, sample), hasThreeValues(values), scale),
  );
  const numbers = features.filter(({ levels }) => levels === undefined);
  const targets = targetsOf(labelsAt(table.labels, sample), table.classes);
  const weekly = weeklyTimes(table, features, targets);
  const splits = numbers
    .filter((feature) => !weekly.has(feature))
    .flatMap(({ values }) => labelSplits(values, targets).map((split) => ({ ...split, values })))
    .sort((a, b) => b.gain - a.gain)
    .slice(0, MAX_SPLITS);
  const bins = Math.min(MAX_QUANTILE_BINS.feature, Math.ceil(MAX_QUANTILE_BINS.table / numbers.length));
  const origins = originsOf(table.schema);
  return {
    scaling: {
      offset: features.map(({ offset }, i) => offset + (origins?.[i] ?? 0)),
      factor: features.map(({ factor }) => factor),
    },
    encoding: features.flatMap(({ values, levels }, feature) => {
      if (levels !== undefined) return indicatorRamp(feature, levels, momentsOf(values).mean);
      const atSplits = splits.flatMap((split) => (split.values === values ? split.edges : []));
      // The outer edges of coarsened values lie within the range of the rows.
      return numberRamps(feature, [...quantileEdges(values, bins), ...atSplits], values, hasOtherRows || !isPublic);
    }),
  };
}

/**
 * The times of dates whose weekday matters. Their splits would be the edges of single weekends, and the last bin would make all later
 * days a weekend, or none.
 */
function weeklyTimes<Feature extends { readonly values: Float32Array }>(
  { schema }: Dataset,
  features: readonly Feature[],
  targets: Targets,
): ReadonlySet<Feature | undefined> {
  const columns = schema?.columns ?? [];
  const starts = startsOf(columns).filter((_, i) => hasCalendar(columns[i] as SourceColumn));
  const weekday = 1 + CALENDAR.findIndex(({ name }) => name === 'weekday');
  const isWeekly = (start: number): boolean =>
    labelSplits((features[start + weekday] as Feature).values, targets).length > 0;
  return new Set(starts.filter(isWeekly).map((start) => features[start]));
}

const firstTwoOf = (values: Float32Array) => [values[0] ?? 0, values.find((value) => value !== values[0])] as const;

function hasThreeValues(values: Float32Array): boolean {
  const [first, second] = firstTwoOf(values);
  return values.some((value) => value !== first && value !== second);
}

/** `levels` are the values of a feature that has at most two. */
function scaledFeature(given: Float32Array, isNumber: boolean, scale: number | undefined) {
  const [first, second] = firstTwoOf(given);
  const values = isNumber ? withoutOutliers(given) : given;
  const { mean, deviation } = scale === undefined ? momentsOf(values) : { mean: 0, deviation: scale };
  const [offset, factor] = [Math.fround(mean), deviation > 1e-12 ? Math.fround(1 / deviation) : 0];
  const scaled = (value: number): number => (value - offset) * factor;
  const levels = isNumber ? undefined : [first, second ?? first].map(scaled);
  return { offset, factor, levels, values: values.map(scaled) };
}

/** The ramps of `data.schema`. They depend on no file. */
export function declaredEncoding(columns: Readonly<NonNullable<DataSchema['columns']>>): Encoding {
  return columns
    .flatMap((column) => column.categories?.map(() => column) ?? column)
    .flatMap(({ kind, categories, bins, offset = '0', factor = '1' }, feature) => {
      if (categories !== undefined) return indicatorRamp(feature, [0, 1], 1 / categories.length);
      const scaled = (value: number | string): number => (Number(value) - Number(offset)) * Number(factor);
      if (kind === 'boolean' && bins === undefined) return indicatorRamp(feature, [0, 1].map(scaled), scaled(0.5));
      const edges = bins?.map(scaled) ?? DEFAULT_EDGES;
      // Edges are about quantiles, so they can stand for the values.
      return numberRamps(feature, edges, Float32Array.from(edges), true);
    });
}

const ascending = (edges: readonly number[]): number[] => [...new Set(Float32Array.from(edges).sort())];

/** It is not standardised, since rare categories would then be learned fastest. */
function indicatorRamp(feature: number, values: readonly number[], offset: number): Ramp[] {
  const [low = 0, high] = ascending(values);
  return high === undefined ? [] : [{ feature, low, high, offset, factor: SPREAD / (high - low) }];
}

function numberRamps(feature: number, given: readonly number[], values: Float32Array, hasMargin: boolean): Ramp[] {
  const edges = ascending(given);
  const [first = 0, ...highs] = edges;
  const last = highs.at(-1);
  if (last === undefined) return [];
  const standardised = (low: number, high: number, spread: number): Ramp => {
    const { mean, deviation } = momentsOf(values.map((value) => Math.min(high, Math.max(low, value))));
    return { feature, low, high, offset: mean, factor: spread / (deviation + MIN_DEVIATION * (high - low)) };
  };
  const margin = hasMargin ? last - first : 0;
  const whole = standardised(first - margin, last + margin, SPREAD);
  if (highs.length === 1) return [whole];
  // A feature with many bins must not drown the others.
  const spread = SPREAD / Math.sqrt(Math.sqrt(highs.length));
  return [whole, ...highs.map((high, i) => standardised(edges[i] as number, high, spread))];
}
