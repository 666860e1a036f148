/** The product's host of workers, without a validator around it. */
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { ModelSpec } from '../../../src/api/index.ts';
import { type Clock, seeded } from '../../../src/lib/base/index.ts';
import type { CharterModel } from '../../../src/network/membership/index.ts';
import { WorkerBook } from '../../../src/validator/workers/book.ts';
import { Host } from '../../../src/validator/workers/host.ts';
import { workerMetrics } from '../../../src/validator/workers/metrics.ts';
import { Payroll } from '../../../src/validator/workers/payroll.ts';
import type { Prepared } from '../../../src/validator/workers/training.ts';

export interface HostingOptions {
  /** The peer ids of the host and of its workers. */
  readonly self: string;
  readonly workers: readonly string[];
  readonly prepared: Prepared;
  readonly clock: Clock;
  readonly seed: number;
}

export const SILENT = pino({ level: 'silent' });

export function startHost({ self, workers, prepared, clock, seed }: HostingOptions): Host<Prepared> {
  // A host reads only the places and the wait from the spec. The learner has the rest.
  const spec = ModelSpec.parse({
    network: 'bench',
    architecture: { preset: 'mlp' },
    data: { source: { builtin: 'digits' }, split: { validationRows: 1 } },
    learning: { waitMilliseconds: 10, workers: { admit: 'Invited', max: Math.max(1, workers.length) } },
  });
  const model: CharterModel = {
    uid: 'bench',
    name: 'bench',
    generation: 1,
    probeSeed: 1,
    spec,
    workers: workers.map((peerId) => ({ peerId, name: 'worker', notAfter: 2 ** 32 })),
  };
  return new Host(model, {
    name: 'host',
    self,
    book: new WorkerBook(async () => undefined),
    payroll: new Payroll(async () => undefined, clock),
    learner: () => prepared,
    prepare: async () => prepared,
    isDone: () => false,
    block: async () => undefined,
    throttle: async () => undefined,
    keep: () => undefined,
    onNews: () => undefined,
    secret: seeded(seed),
    clock,
    metrics: workerMetrics(new Registry()),
    log: SILENT,
  });
}
