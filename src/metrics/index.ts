// What operator and validator need for their metrics: gauges that also keep an earlier name, and the metrics of a Node process.
// All names follow Prometheus' rules (`promtool check metrics`), except those of earlier releases, which stay.
export { Facts } from './facts.ts';
export { type GaugeOptions, gauge } from './gauge.ts';
export { processMetrics } from './process-metrics.ts';
