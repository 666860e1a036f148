import { pino } from 'pino';
import type { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { assemble } from '../../../../src/operator/start/assembly.ts';
import { auditMetrics } from '../../../../src/validator/audit/audit-metrics.ts';
import { codeMetric } from '../../../../src/validator/code/build-code.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { trafficMetric } from '../../../../src/validator/joint/traffic-ledger.ts';
import { pipelineMetrics } from '../../../../src/validator/pipeline/pipeline-metrics.ts';
import { receiptMetrics } from '../../../../src/validator/receipts/build-answer-checks.ts';
import { userMetrics } from '../../../../src/validator/users/build-users.ts';
import { examinedEvidence, workerMetrics } from '../../../../src/validator/workers/metrics.ts';

/** A metric as it was declared. */
export interface Declared {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary';
  readonly labelNames: readonly string[];
}

/** Every metric of an operator. */
export function ofOperator(): Registry {
  // The operator is not started, so nothing connects to this server.
  const kubeConfig = { getCurrentCluster: () => ({ server: 'http://unused.invalid' }), getCurrentContext: () => '' };
  return assemble({ kubeConfig, log: pino({ level: 'silent' }) } as never).deps.metrics.registry;
}

/** Every metric of a validator. */
export function ofValidator(): Registry {
  const { registry } = createValidatorMetrics();
  auditMetrics(registry);
  codeMetric(registry);
  pipelineMetrics([registry]);
  receiptMetrics(registry);
  trafficMetric(registry);
  userMetrics(registry);
  workerMetrics(registry);
  examinedEvidence(registry);
  return registry;
}

/** The metrics of a registry, also those without a value. */
export const declared = (registry: Registry): readonly Declared[] =>
  registry.getMetricsAsArray() as unknown as readonly Declared[];

export const isDeprecated = ({ help }: Declared): boolean => help.startsWith('Deprecated: ');

/** What Prometheus would read if every metric had a value. */
export async function filled(registry: Registry): Promise<string> {
  for (const metric of declared(registry)) {
    const labels = Object.fromEntries(metric.labelNames.map((name) => [name, 'x']));
    if (metric.type === 'counter') (metric as unknown as Counter).inc(labels, 0);
    else if (metric.type === 'gauge') (metric as unknown as Gauge).set(labels, 0);
    else (metric as unknown as Histogram).observe(labels, 0);
  }
  return registry.metrics();
}
