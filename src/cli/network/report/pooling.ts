/** The figures of all sites together, where those of each site determine them. Pure. */
import { hasOwnProbe, type MetricName, type Metrics, type ModelSpec, splitWayOf } from '../../../api/index.ts';
import { type Estimate, wilsonInterval } from '../../../ml/learning/index.ts';
import type { SiteResult } from './format.ts';

export interface Site {
  readonly owner: string;
  readonly result: SiteResult | undefined;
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

interface Rule {
  readonly method: string;
  readonly max: number;
  /** What the rows of a site add up to. */
  readonly sum: (value: number, rows: number) => number;
  readonly ofMean?: (mean: number) => number;
}

/** Only these are means over rows. AUC, F1, balanced accuracy and R² are not, and each site weighs the rows of a loss in its own way. */
const RULES: { readonly [Name in MetricName]?: Rule } = {
  // Figures arrive with three digits, which still determine the count among up to 1000 rows.
  accuracy: { method: 'correct rows over all rows', max: 1, sum: (value, rows) => Math.round(value * rows) },
  mae: { method: 'the mean of the sites, weighted by rows', max: Infinity, sum: (value, rows) => value * rows },
  rmse: {
    method: 'the root of the mean squared error of the sites, weighted by rows',
    max: Infinity,
    sum: (value, rows) => value * value * rows,
    ofMean: Math.sqrt,
  },
};

export const canBePooled = (metric: MetricName): boolean => RULES[metric] !== undefined;

/** The same in every JavaScript engine. */
const tidy = (value: number): number => Number(value.toPrecision(6));

/** A share of rows, with Wilson's interval unless rows are held out by group or by time, and so depend on each other. */
export function shareEstimate(value: number, rows: number, spec: ModelSpec): Estimate {
  if (splitWayOf(spec.data?.split)?.column !== undefined || value < 0 || value > 1) return { value };
  const { low, high } = wilsonInterval(value, rows);
  return { value, low: tidy(low), high: tidy(high) };
}

/** Empty unless each site has test rows of its own. @param cid only the figures of this version count */
export function pooledOf(sites: readonly Site[], cid: string | undefined, spec: ModelSpec | undefined): Pooled[] {
  if (spec === undefined || spec.code !== undefined || !hasOwnProbe(spec.data) || cid === undefined) return [];
  return (Object.entries(RULES) as [MetricName, Rule][]).flatMap(([metric, { method, max, sum, ofMean }]) => {
    const valueIn = (metrics: Metrics | undefined): number | undefined => {
      const value = metrics?.[metric];
      return value !== undefined && value >= 0 && value <= max ? value : undefined;
    };
    const parts = sites.flatMap(({ owner, result }) => {
      const together = valueIn(result?.metrics);
      if (result?.version?.cid !== cid || result.rows === undefined || together === undefined) return [];
      const alone = result.alone?.isFinished ? valueIn(result.alone.metrics) : undefined;
      return { owner, rows: result.rows, together, alone };
    });
    if (parts.length < 2) return [];
    const rows = parts.reduce((all, part) => all + part.rows, 0);
    const estimateOf = (which: 'together' | 'alone'): Estimate => {
      const mean = parts.reduce((all, part) => all + sum(part[which] ?? 0, part.rows), 0) / rows;
      const value = tidy(ofMean?.(mean) ?? mean);
      return metric === 'accuracy' ? shareEstimate(value, rows, spec) : { value };
    };
    return {
      ...{ metric, method, owners: parts.map(({ owner }) => owner), rows, together: estimateOf('together') },
      ...(parts.every(({ alone }) => alone !== undefined) && { alone: estimateOf('alone') }),
    };
  });
}
