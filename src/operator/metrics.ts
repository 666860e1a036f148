import { Registry } from 'prom-client';
import { processMetrics } from '../metrics/index.ts';
import { jointMetrics } from './joint/metrics.ts';
import { fleetMetrics } from './metrics/fleet-metrics.ts';
import { Gauges } from './metrics/gauges.ts';
import { modelMetrics } from './metrics/model-metrics.ts';
import { nodeMetrics } from './metrics/node-metrics.ts';
import { shardMetrics } from './metrics/shard-metrics.ts';

/** Every metric of the operator, besides those of the controller runtime. Names: `murmuration_<noun>[_<unit>]`. */
export type OperatorMetrics = ReturnType<typeof operatorMetrics>;

/** Declares the operator's metrics, and returns functions that update them. @param release that this process runs, such as `0.1.0` */
export function operatorMetrics(registry: Registry = new Registry(), release?: string) {
  processMetrics(registry, release);
  const gauges = new Gauges(registry);
  const models = modelMetrics(gauges);
  return {
    registry,
    ...nodeMetrics(gauges),
    ...models,
    ...shardMetrics(gauges, registry),
    ...fleetMetrics(gauges),
    ...jointMetrics(gauges),
    /** Removes all series of objects, since another process leads now and has the current values. */
    forgetAll(): void {
      gauges.reset();
      models.forgetModels();
    },
  };
}
