/** The runs of the scaling benchmark, and their settings. Pure. */
import { SLOW_LINK } from '../models/slow-link.ts';
import type { TASK_PRICES } from './prices.ts';

export type TaskName = keyof typeof TASK_PRICES;

export interface Conditions {
  /** In each direction. */
  readonly delayMs: number;
  /** The uplink of each validator. */
  readonly megabits: number;
  /** The last validator needs this many times as long for all its work. */
  readonly slowest: number;
}

const CLUSTER: Conditions = { delayMs: 0.1, megabits: 10_000, slowest: 1 };

/** The ways to train, and their fields of `learning`. Gossip has the settings that suit it best. */
const WAYS = {
  common: { commonRounds: {} },
  gossip: { fanout: 3, merge: 'pooled' },
} as const;

export interface Run extends Conditions {
  readonly size: number;
  readonly way: keyof typeof WAYS;
}

const fleets = (size: number): Readonly<Record<string, Run>> =>
  Object.fromEntries(
    (Object.keys(WAYS) as readonly Run['way'][]).flatMap((way) => [
      [`${way}-${size}`, { ...CLUSTER, size, way }],
      [`${way}-${size}-straggler`, { ...CLUSTER, size, way, slowest: 4 }],
      [`${way}-${size}-far`, { ...CLUSTER, size, way, ...SLOW_LINK }],
    ]),
  );

export const ALONE: Run = { ...CLUSTER, size: 1, way: 'gossip' };
export const RUNS: Readonly<Record<string, Run>> = { ...fleets(2), ...fleets(4), ...fleets(8) };

/** What is tuned for each run. */
export interface Tuning {
  readonly rate: number;
  readonly momentum: number;
  readonly batchSize: number;
  readonly localSteps: number;
  readonly everyAge: number;
}

export interface TaskSettings {
  /** The validator that trains alone sets the target with its version after this many rows. */
  readonly rows: number;
  /** Chosen with seed 1. */
  readonly tuning: (run: Run) => Tuning;
}

/** All validators together take this many rows in a step, and certify after 32 steps. So all runs of a task have a version after the same rows. */
const shared = (rows: number, { size }: Run) => ({ batchSize: rows / size, localSteps: 1, everyAge: 32 });

export const TASKS: Readonly<Record<TaskName, TaskSettings>> = {
  code: {
    rows: 8192,
    tuning: (run) => ({
      ...shared(32, run),
      localSteps: run.size < 4 ? 1 : 2,
      momentum: 0.92,
      rate: run.size === 1 ? 0.014 : 0.01 * Math.sqrt(run.size),
    }),
  },
  'code-gpt2': {
    rows: 1024,
    tuning: (run) => ({ ...shared(8, run), momentum: 0.85, rate: run.size === 1 ? 0.005 : 0.008 }),
  },
};

/** The fields of a Model that never pauses, and serves its best version. */
export function fieldsOf({ way }: Run, { rate, momentum, batchSize, localSteps, everyAge }: Tuning) {
  return {
    learning: {
      ...WAYS[way],
      waitMilliseconds: 10,
      batchSize,
      localSteps,
      explicit: ['batchSize', 'localSteps'],
      optimizer: { name: 'adam', learningRate: rate.toFixed(6), momentum: momentum.toFixed(2), nesterov: true },
    },
    versions: { everyAge, explicit: ['everyAge'] },
    serving: { version: 'best' },
  };
}
