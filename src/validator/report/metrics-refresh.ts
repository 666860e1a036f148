import { METRIC_NAMES, metricOf } from '../../api/index.ts';
import { keepSeries } from '../../lib/metrics/index.ts';
import { filesBytes } from '../../ml/pretrained/index.ts';
import type { ChunkStore, Swarm } from '../../network/chunks/index.ts';
import type { Charter, Member } from '../../network/membership/index.ts';
import type { ValidatorMetrics } from '../context/metrics.ts';
import type { Replicas } from '../replicas/replicas.ts';
import type { Service } from '../service.ts';
import type { ReportOptions } from './report.ts';

/** Sets the gauges to the present values; called when metrics are read. */
export function refreshMetrics(
  metrics: ValidatorMetrics,
  parts: ReportOptions,
  replicas: Replicas,
  { store, swarm }: { readonly store: Pick<ChunkStore, 'scrubbed'>; readonly swarm: Pick<Swarm, 'traffic'> },
  others: readonly Member[],
): void {
  metrics.peers.set(parts.peers().length);
  metrics.storedBytes.set(parts.usedBytes());
  for (const [content, bytes] of Object.entries(parts.volume?.contents() ?? {}))
    metrics.volumeBytes.set({ content }, bytes);
  const { assigned, held } = replicas.standing();
  metrics.chunks.set({ state: 'assigned' }, assigned);
  metrics.chunks.set({ state: 'held' }, held);
  const { checked, corrupt, sinceRoundMs } = store.scrubbed;
  metrics.scrubbedChunks.reset(); // the store counts
  metrics.scrubbedChunks.inc(checked);
  metrics.corruptChunks.reset();
  metrics.corruptChunks.inc(corrupt);
  metrics.swarmBytes.reset(); // the swarm counts
  const { sentBytes, receivedBytes, duplicateBytes, wrongBytes } = swarm.traffic;
  metrics.swarmBytes.inc({ kind: 'sent' }, sentBytes);
  metrics.swarmBytes.inc({ kind: 'received' }, receivedBytes);
  metrics.swarmBytes.inc({ kind: 'duplicate' }, duplicateBytes);
  metrics.swarmBytes.inc({ kind: 'wrong' }, wrongBytes);
  if (sinceRoundMs === undefined) metrics.scrubAgeSeconds.remove();
  else metrics.scrubAgeSeconds.set(sinceRoundMs / 1000);
  const { updates, loss, accuracy, testMetric, divergence, certifiedUpdates, backend } = metrics;
  for (const gauge of [updates, loss, accuracy, testMetric, divergence, certifiedUpdates, backend]) gauge.reset(); // removes the lines of models that are no longer trained here
  for (const { model, progress } of parts.tasks()) {
    const label = { model: model.name };
    metrics.updates.set(label, progress.age);
    if (progress.backend !== undefined) backend.set({ ...label, backend: progress.backend }, 1);
    if (progress.loss !== undefined) metrics.loss.set(label, progress.loss);
    for (const metric of METRIC_NAMES) {
      const value = metricOf(progress, metric);
      if (value === undefined) continue;
      testMetric.set({ ...label, metric }, value);
      if (metric === 'accuracy') accuracy.set(label, value);
    }
    if (progress.divergence !== undefined) metrics.divergence.set(label, progress.divergence);
    metrics.certifiedUpdates.set(label, parts.latest(model.uid)?.age ?? 0);
  }
  metrics.pretrainedBytes.reset();
  for (const { pin, stored, models } of parts.bases?.list() ?? []) {
    if (stored.verified === undefined) continue;
    for (const { name } of models) metrics.pretrainedBytes.set({ model: name }, filesBytes(pin));
  }
  metrics.reputation.reset();
  for (const { peerId, name } of others) {
    for (const [part, value] of Object.entries(parts.reputation.of(peerId)))
      metrics.reputation.set({ peer: name, part }, value);
  }
  metrics.problems.reset();
  for (const { reason } of parts.problems.list()) metrics.problems.inc({ reason });
}

/** Removes the series of deleted Models. It is a loop, since their last checkpoints and requests are counted after they have left the charter. */
export function modelSeriesService({ registry }: ValidatorMetrics, charter: () => Charter | undefined): Service {
  const run = (): Promise<void> => {
    const { models = [], unreadable = [] } = charter() ?? {};
    return keepSeries(registry, 'model', new Set([...models, ...unreadable].map(({ name }) => name)));
  };
  return { loops: [{ what: 'remove the series of deleted models', everyMs: 30_000, run }] };
}
