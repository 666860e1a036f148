import type { Gauges } from '../metrics/gauges.ts';
import { type ModelSeries, OF_MODEL } from '../metrics/model-metrics.ts';

export function workerMetrics(gauges: Gauges): ModelSeries {
  const workers = gauges.add({
    name: 'murmuration_model_workers',
    help: 'Workers of a model with learning.workers, by state: invited, connected, working or dropped.',
    labels: [...OF_MODEL, 'state'],
  });
  return (show, labels, { status }) => {
    for (const state of ['invited', 'connected', 'working', 'dropped'] as const)
      show(workers, { ...labels, state }, status?.workers?.[state]);
  };
}
