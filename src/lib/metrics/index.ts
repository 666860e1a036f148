// Shared by the operator and the validator: gauges with deprecated aliases, info metrics, and the metrics of a Node process.
// All names follow Prometheus' rules (`promtool check metrics`), except those of earlier releases, which stay.

export { type GaugeOptions, gauge } from './gauge.ts';
export { InfoMetric } from './info-metric.ts';
export { keepSeries } from './keep-series.ts';
export { processMetrics } from './process-metrics.ts';
