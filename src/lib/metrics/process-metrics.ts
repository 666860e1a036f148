import { collectDefaultMetrics, Gauge, type Registry } from 'prom-client';

/** Gauges of prom-client whose names end like those of counters. Each is the sum of another metric. */
const MISNAMED: ReadonlyMap<string, string> = new Map([
  ['nodejs_active_handles_total', 'nodejs_active_handles'],
  ['nodejs_active_requests_total', 'nodejs_active_requests'],
  ['nodejs_active_resources_total', 'nodejs_active_resources'],
]);

/**
 * Adds the metrics of a Node process: CPU, memory, event loop, garbage collection, and which release it runs.
 * @param release such as `0.1.0`
 */
export function processMetrics(registry: Registry, release = 'unknown'): void {
  // Every 100 ms instead of the usual 10 ms, which takes much of the CPU time of an idle process.
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: 100 });
  const build = new Gauge({
    name: 'murmuration_build_info',
    help: 'Always 1. The label version is the release that this process runs.',
    labelNames: ['version'],
    registers: [registry],
  });
  build.set({ version: release }, 1);
  for (const metric of registry.getMetricsAsArray()) {
    const parts = MISNAMED.get(metric.name);
    if (parts !== undefined) metric.help = `Deprecated: use sum without (type) (${parts}).`;
  }
}
