import { Registry } from 'prom-client';
import { processMetrics } from '../../lib/metrics/index.ts';
import { fleetMetrics } from '../fleet/metrics.ts';
import { Gauges } from '../metrics/gauges.ts';
import { commonRoundsMetrics } from '../model/common-rounds-metrics.ts';
import { modelMetrics } from '../model/metrics.ts';
import { networkMetrics } from '../network/metrics.ts';
import { nodeMetrics } from '../node/metrics.ts';
import { shardMetrics } from '../shard/metrics.ts';

/** The metrics of the operator's core. Features add theirs to `gauges`. Names: `murmuration_<noun>[_<unit>]`. */
export type OperatorMetrics = ReturnType<typeof operatorMetrics>;

/** Declares the operator's metrics, and returns functions that update them. @param release that this process runs, such as `0.1.0` */
export function operatorMetrics(registry: Registry = new Registry(), release?: string) {
  processMetrics(registry, release);
  const gauges = new Gauges(registry);
  const metrics = {
    registry,
    gauges,
    ...nodeMetrics(gauges),
    ...modelMetrics(gauges),
    ...shardMetrics(gauges, registry),
    ...fleetMetrics(gauges),
    ...networkMetrics(gauges),
  };
  metrics.addModelSeries(commonRoundsMetrics(gauges));
  return metrics;
}
