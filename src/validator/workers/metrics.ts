import { Counter, Gauge, type Registry } from 'prom-client';

export type WorkerMetrics = ReturnType<typeof workerMetrics>;

/** The metrics of a host. None has a label for single workers. */
export function workerMetrics(registry: Registry) {
  const registers = [registry];
  const counter = <L extends string>(name: string, labelNames: readonly L[], help: string): Counter<L> =>
    new Counter({ name, help, labelNames, registers });
  return {
    workers: new Gauge({
      name: 'murmuration_workers',
      help: 'Workers of this host, by state: loading, waiting (for a place), probation, working, away or dropped.',
      labelNames: ['model', 'state'] as const,
      registers,
    }),
    tasks: counter(
      'murmuration_worker_tasks_total',
      ['model', 'outcome'],
      'Tasks of workers, by outcome: accepted, probation, late or lost (no usable result came).',
    ),
    rows: counter('murmuration_worker_rows_total', ['model'], 'Rows of the accepted tasks.'),
    rounds: counter(
      'murmuration_worker_rounds_total',
      ['model', 'outcome'],
      'Rounds with results of workers, by outcome: applied, or discarded (the host did better alone).',
    ),
    waitSeconds: counter(
      'murmuration_worker_wait_seconds_total',
      ['model'],
      'Time that training has waited for results.',
    ),
    replays: counter(
      'murmuration_worker_replays_total',
      ['model', 'verdict'],
      'Replayed tasks, by verdict: passed, failed, forged, unstable (it proves nothing) or cancelled.',
    ),
    bytes: counter(
      'murmuration_worker_bytes_total',
      ['model', 'kind'],
      'Bytes to and from workers, by kind: setup (with the base), task or result.',
    ),
    refusals: counter(
      'murmuration_worker_refusals_total',
      ['reason'],
      'Workers that could not join, by reason: not-invited, expired, dropped, duplicate, release or not-host.',
    ),
  };
}

/** Counted by every validator, not only by hosts. */
export const examinedEvidence = (registry: Registry): Counter<'finding'> =>
  new Counter({
    name: 'murmuration_worker_evidence_total',
    help: 'Examined evidence against enlisted workers, by finding: forged, failed, passed, unstable or incomparable.',
    labelNames: ['finding'] as const,
    registers: [registry],
  });
