import { formatMeasurement, METRIC_NAMES, type Metrics, type ModelStatus, metricOf, worstOf } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { median } from '../../network/trust/index.ts';
import { type Reported, recentReports } from './world.ts';

/** Whether a recorded figure stays, given which reports have one. */
export type IsFinal = (hasFigure: (report: ModelReport) => boolean) => boolean;

/**
 * Code that has finished cannot measure again, so a validator has no figures after a restart. Those of the remaining sites are of other
 * rows, and must not replace those of all.
 */
export const finalFigures =
  (world: Reported): IsFinal =>
  (hasFigure) => {
    const { finished, sites = [] } = world.model.status?.code ?? {};
    if (finished === undefined) return false;
    const having = recentReports(world).filter(({ report }) => hasFigure(report));
    return sites.some(({ name }) => !having.some(({ node }) => node === name));
  };

/** For each metric that a validator reports, the worst value of all. */
export function worstMetrics(reports: readonly ModelReport[]): Metrics {
  return Object.fromEntries(
    METRIC_NAMES.flatMap((name) => {
      const values = reports.flatMap((report) => metricOf(report, name) ?? []);
      return values.length === 0 ? [] : [[name, worstOf(name, values)]];
    }),
  );
}

/** For each metric, the median of what validators reach alone (`learning.baseline`). */
export function aloneMetrics(reports: readonly ModelReport[]): Metrics {
  return Object.fromEntries(
    METRIC_NAMES.flatMap((name) => {
      const values = reports.flatMap(({ alone }) => alone?.[name] ?? []).map((value) => ({ value, weight: 1 }));
      return values.length === 0 ? [] : [[name, median(values)]];
    }),
  );
}

/** Metrics as text for a status; undefined if there are none. */
export function formatMetrics(metrics: Metrics): ModelStatus['metrics'] {
  const entries = METRIC_NAMES.flatMap((name) => {
    const text = formatMeasurement(metrics[name]);
    return text === undefined ? [] : [[name, text] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
