/** Checks the virtual clock: real validators in processes of their own train the same Model up to the same certificate. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CpuQuota } from '../models/cpu-quota.ts';
import { reported, startFleet } from '../models/stage.ts';
import type { Run } from './runs.ts';
import { modelFor, type Outcome, type Series } from './speedup.ts';

const SETUP_SECONDS = 300;
/** The rest of the cores is left to the benchmark and the system. */
const USABLE = 0.9;
/** Asking for the status costs a validator time, so nobody asks during this share of the virtual time. */
const UNWATCHED = 0.7;

export interface WallTime {
  readonly virtualSeconds: number;
  /** With a quota, the time that whole cores would have taken. */
  readonly seconds: number;
  /** How many times its price the training has cost. The speed of a shared machine varies by a fifth. */
  readonly slowness: number;
  /** `seconds` divided by that and by the virtual ones. It is 1 if the clock is right about all besides training. */
  readonly ratio: number;
  /** Of a core, for each validator. */
  readonly share: number;
  /** Of a validator, on average. */
  readonly cpuSeconds: number;
  readonly trainingSeconds: number;
}

export async function wallTime(series: Series, run: Run, seed: number, virtual: Outcome): Promise<WallTime> {
  const { context, task } = series;
  const cores = ownCores();
  const share = run.size <= cores.length ? 1 : (USABLE * cores.length) / run.size;
  const signal = AbortSignal.timeout(1000 * Math.ceil(SETUP_SECONDS + (4 * virtual.seconds) / share));
  const model = modelFor(series, run, seed);
  await using fleet = await startFleet(context, { validators: run.size, model, claims: task.claims, signal });
  const before = await fleet.cpuTime();
  const processes = fleet.validators.map(({ process }) => process);
  using _quota = share < 1 ? new CpuQuota(processes, share) : undefined;
  // Otherwise a single validator would compile and collect its garbage on a second core.
  for (const [at, { pid }] of processes.entries())
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', String(cores[at % cores.length]), String(pid)]);
  const started = performance.now();
  fleet.go();
  await sleep((1000 * UNWATCHED * virtual.seconds) / share);
  await reported(fleet, signal, (all) => all.find(({ certified }) => (certified?.age ?? 0) >= virtual.age));
  const seconds = (share * (performance.now() - started)) / 1000;
  const after = await fleet.cpuTime();
  const trainingSeconds = (after.training - before.training) / run.size;
  const slowness = trainingSeconds / (virtual.shares.training * virtual.seconds);
  return {
    virtualSeconds: virtual.seconds,
    seconds,
    slowness,
    ratio: seconds / slowness / virtual.seconds,
    share,
    cpuSeconds: (after.all - before.all) / run.size,
    trainingSeconds,
  };
}

/** The numbers of the cores on which this process may run. Linux lists them like `0-3,8`. */
function ownCores(): readonly number[] {
  const [, list = ''] = /^Cpus_allowed_list:\s*(.*)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return list.split(',').flatMap((range) => {
    const [from = 0, to = from] = range.split('-').map(Number);
    return Array.from({ length: to - from + 1 }, (_, at) => from + at);
  });
}
