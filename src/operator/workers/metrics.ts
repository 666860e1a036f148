import type { Gauges } from '../metrics/gauges.ts';
import { type ModelSeries, OF_MODEL } from '../model/metrics.ts';

export function workerMetrics(gauges: Gauges): ModelSeries {
  const workers = gauges.add({
    name: 'murmuration_model_workers',
    help: 'Workers of a model with learning.workers, by state: invited, connected, working or dropped.',
    labels: [...OF_MODEL, 'state'],
  });
  const pay = gauges.add({
    name: 'murmuration_model_worker_tokens',
    help: "Tokens for the enlisted workers of a model's network, by kind: budget, spent (in this period), owed or pending.",
    labels: [...OF_MODEL, 'kind'],
  });
  return (show, labels, { status }) => {
    for (const kind of ['budget', 'spent', 'owed', 'pending'] as const) {
      const amount = status?.workers?.pay?.[kind];
      show(pay, { ...labels, kind }, amount === undefined ? undefined : Number(amount));
    }
    for (const state of ['invited', 'connected', 'working', 'dropped'] as const)
      show(workers, { ...labels, state }, status?.workers?.[state]);
  };
}
