/** Checks the virtual clock: real validators in processes of their own train the same Model up to the same certificate. */
import { availableParallelism } from 'node:os';
import { CpuQuota } from '../models/cpu-quota.ts';
import { reported, startFleet } from '../models/stage.ts';
import type { Run } from './runs.ts';
import { modelFor, type Outcome, type Series } from './speedup.ts';

const SETUP_SECONDS = 300;
/** The rest of the cores is left to the benchmark and the system. */
const USABLE = 0.9;

export interface WallTime {
  readonly virtualSeconds: number;
  /** With a quota, the time that whole cores would have taken. */
  readonly seconds: number;
  /** Of a core, for each validator. */
  readonly share: number;
  /** Of a validator, on average. */
  readonly cpuSeconds: number;
  readonly trainingSeconds: number;
}

export async function wallTime(series: Series, run: Run, seed: number, virtual: Outcome): Promise<WallTime> {
  const { context, task } = series;
  const cores = availableParallelism();
  const share = run.size <= cores ? 1 : (USABLE * cores) / run.size;
  const signal = AbortSignal.timeout(1000 * Math.ceil(SETUP_SECONDS + (4 * virtual.seconds) / share));
  const model = modelFor(series, run, seed);
  await using fleet = await startFleet(context, { validators: run.size, model, claims: task.claims, signal });
  const before = await fleet.cpuTime();
  const processes = fleet.validators.map(({ process }) => process);
  using _quota = share < 1 ? new CpuQuota(processes, share) : undefined;
  const started = performance.now();
  fleet.go();
  await reported(fleet, signal, (all) => all.find(({ certified }) => (certified?.age ?? 0) >= virtual.age));
  const seconds = (share * (performance.now() - started)) / 1000;
  const after = await fleet.cpuTime();
  return {
    virtualSeconds: virtual.seconds,
    seconds,
    share,
    cpuSeconds: (after.all - before.all) / run.size,
    trainingSeconds: (after.training - before.training) / run.size,
  };
}
