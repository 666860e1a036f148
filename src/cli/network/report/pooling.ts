/** The figures of all sites together, where those of each site determine them. Pure. */
import {
  formatMeasurement,
  hasOwnProbe,
  type MetricName,
  type Metrics,
  type ModelSpec,
  parseMetrics,
  SUMMED_METRICS,
  type SummedMetric,
  splitWayOf,
  type TestedTogether,
} from '../../../api/index.ts';
import { type Estimate, wilsonInterval } from '../../../ml/learning/index.ts';
import type { SiteResult } from './format.ts';

export interface Site {
  readonly owner: string;
  readonly result: SiteResult | undefined;
  readonly hasLeft?: boolean;
}

export interface Pooled {
  readonly metric: MetricName;
  readonly method: string;
  readonly owners: readonly string[];
  readonly rows: number;
  readonly together: Estimate;
  /** Each site's own model on its own rows. Present if all these owners have finished one. */
  readonly alone?: Estimate;
}

const RULES: Readonly<Record<SummedMetric, { readonly method: string; readonly max: number }>> = {
  accuracy: { method: 'correct rows over all rows', max: 1 },
  mae: { method: 'the mean of the sites, weighted by rows', max: Infinity },
  rmse: { method: 'the root of the mean squared error of the sites, weighted by rows', max: Infinity },
};
const POOLED = Object.keys(RULES) as readonly SummedMetric[];

export const canBePooled = (metric: MetricName): boolean => metric in SUMMED_METRICS;

const possible = (metric: SummedMetric, value: number | undefined): number | undefined =>
  value !== undefined && Number.isFinite(value) && value >= 0 && value <= RULES[metric].max ? value : undefined;

/** The same in every JavaScript engine. */
const tidy = (value: number): number => Number(value.toPrecision(6));

/** Whether sites can hold out groups or periods that the agreement does not name. */
export const findsGroups = (spec: ModelSpec | undefined): boolean => spec?.data?.split.findGroups === true;

/**
 * How many times more the accuracy of a site varies than that of independent rows would (Kish's design effect). Its interval shows that,
 * since it counts groups. Undefined if that is unknown.
 */
export function designEffectOf(result: SiteResult | undefined, spec: ModelSpec): number | undefined {
  if (!findsGroups(spec)) return splitWayOf(spec.data?.split)?.column === undefined ? 1 : undefined;
  const [exact, interval] = [possible('accuracy', result?.metrics.accuracy), result?.intervals?.accuracy];
  if (exact === undefined || interval === undefined || result?.rows === undefined) return undefined;
  // A site has more digits of its own figures than the others have, and all must get the same.
  const asTold = (figure: number): number => Number(formatMeasurement(figure));
  const [value, told] = [asTold(exact), { low: asTold(interval.low), high: asTold(interval.high) }];
  const width = ({ low, high }: { readonly low: number; readonly high: number }): number => high - low;
  // Wilson's interval narrows as the rows grow, so halving finds the number of rows that gives the same width.
  let [fewer, more] = [0, result.rows];
  for (let step = 0; step < 30; step++) {
    const middle = (fewer + more) / 2;
    if (width(wilsonInterval(value, middle)) > width(told)) fewer = middle;
    else more = middle;
  }
  return result.rows / more;
}

/** A share of rows, with Wilson's interval for as many independent rows as they are worth, if that is known. */
export function shareEstimate(value: number, rows: number, designEffect: number | undefined): Estimate {
  if (designEffect === undefined || value < 0 || value > 1) return { value };
  const { low, high } = wilsonInterval(value, rows / designEffect);
  return { value, low: tidy(low), high: tidy(high) };
}

const pooledEstimate = (
  metric: SummedMetric,
  value: number,
  rows: number,
  designEffect: number | undefined,
): Estimate => (metric === 'accuracy' ? shareEstimate(tidy(value), rows, designEffect) : { value: tidy(value) });

/** The figures that the last secure sum of a run has given. The seats have pooled them by the same rules. */
export function pooledOfSum(tested: TestedTogether | undefined, owners: readonly string[], spec: ModelSpec): Pooled[] {
  if (tested === undefined || tested.rows === 0) return [];
  const { rows } = tested;
  return POOLED.flatMap((metric) => {
    const [together, alone] = [tested.metrics, tested.alone].map((figures) => {
      const value = possible(metric, parseMetrics(figures)[metric]);
      return value === undefined ? undefined : pooledEstimate(metric, value, rows, designEffectOf(undefined, spec));
    });
    return together === undefined
      ? []
      : { metric, method: RULES[metric].method, owners, rows, together, ...(alone && { alone }) };
  });
}

/** Empty unless each site has test rows of its own. @param cid only the figures of this version count */
export function pooledOf(sites: readonly Site[], cid: string | undefined, spec: ModelSpec | undefined): Pooled[] {
  if (spec === undefined || spec.code !== undefined || !hasOwnProbe(spec.data) || cid === undefined) return [];
  return POOLED.flatMap((metric) => {
    const [{ method }, { sum, ofMean }] = [RULES[metric], SUMMED_METRICS[metric]];
    const valueIn = (metrics: Metrics | undefined): number | undefined => possible(metric, metrics?.[metric]);
    const parts = sites.flatMap(({ owner, result }) => {
      const together = valueIn(result?.metrics);
      if (result?.version?.cid !== cid || result.rows === undefined || together === undefined) return [];
      const alone = result.alone?.isFinished ? valueIn(result.alone.metrics) : undefined;
      return { owner, rows: result.rows, together, alone, effect: designEffectOf(result, spec) };
    });
    if (parts.length < 2) return [];
    const rows = parts.reduce((all, part) => all + part.rows, 0);
    const effect = parts.reduce((all, part) => all + (part.effect ?? Number.NaN) * part.rows, 0) / rows;
    const estimateOf = (which: 'together' | 'alone'): Estimate => {
      const mean = parts.reduce((all, part) => all + sum(part[which] ?? 0, part.rows), 0) / rows;
      return pooledEstimate(metric, ofMean(mean), rows, Number.isNaN(effect) ? undefined : effect);
    };
    return {
      ...{ metric, method, owners: parts.map(({ owner }) => owner), rows, together: estimateOf('together') },
      ...(parts.every(({ alone }) => alone !== undefined) && { alone: estimateOf('alone') }),
    };
  });
}
