import { Counter, Histogram, type Registry } from 'prom-client';

const STAGE = ['model', 'layers'] as const;
const BUCKETS = [0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 15, 60];

/** Metrics of pipelines. `call` is start, continue, encode, forward, loss or backward. */
export const pipelineMetrics = (registers: Registry[]) => ({
  stageComputeSeconds: new Histogram({
    name: 'murmuration_stage_compute_seconds',
    help: 'Time in which this holder has computed a call of a stage. The call continue is one token.',
    labelNames: [...STAGE, 'call'] as const,
    buckets: BUCKETS,
    registers,
  }),
  stageCallSeconds: new Histogram({
    name: 'murmuration_stage_call_seconds',
    help: "Time until a stage has answered this driver, with the network, the holder's queue and any failover.",
    labelNames: [...STAGE, 'call'] as const,
    buckets: BUCKETS,
    registers,
  }),
  stageFailovers: new Counter({
    name: 'murmuration_stage_failovers_total',
    help: 'Calls of this driver that another holder has answered, because the first had failed, left or was late.',
    labelNames: STAGE,
    registers,
  }),
  stageChecks: new Counter({
    name: 'murmuration_stage_spot_checks_total',
    help: 'Calls that a second holder has repeated, by outcome: equal, decided (a holder was wrong) or undecided.',
    labelNames: [...STAGE, 'outcome'] as const,
    registers,
  }),
});
