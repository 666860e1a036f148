import { formatMeasurement, METRIC_NAMES, type Metrics, type ModelStatus, metricOf, worstOf } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { median } from '../../network/trust/index.ts';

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
