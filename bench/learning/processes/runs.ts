import { TrainingSpec } from '../../../src/api/index.ts';
import type { TrainingModel } from '../../../src/network/membership/index.ts';
import { TASKS, type TaskName } from '../tasks.ts';

/** The shortest allowed time from one exchange to the next, which keeps the CPUs busy. */
export const MIN_WAIT_MS = 10;
/** As `versions.everyAge`, this turns certification off: no version is ever proposed. */
export const NEVER = 1_000_000_000;

const DATA_SETS = ['digits', 'mnist'] as const;
const PRESETS = ['mlp', 'cnn'] as const;
const PARTITIONS = ['iid', 'byLabel'] as const;

/** What validators learn, and how. */
export interface ModelOptions {
  readonly task: TaskName;
  readonly preset: (typeof PRESETS)[number];
  readonly partition: (typeof PARTITIONS)[number];
  /** Mini-batches per update. */
  readonly localSteps?: number;
  readonly waitMilliseconds?: number;
  /** Decides the initial weights and the order of rows. */
  readonly seed?: number;
  /** Decides which rows are the test set. */
  readonly splitSeed?: number;
}

/** A training run of a fixed length. */
export interface Run extends ModelOptions {
  /** Updates per validator. */
  readonly updates: number;
  /** The time to this accuracy is measured. */
  readonly target: number;
}

const TARGETS = { 'digits/mlp': 0.95, 'digits/cnn': 0.95, 'mnist/mlp': 0.92, 'mnist/cnn': 0.95 } as const;
const UPDATES = 40;
/** With other classes in each part, training takes longer and ends less accurate. */
const BY_LABEL = { updates: 60, target: 0.9 } as const;

export const DEFAULT_RUNS = [
  'digits/mlp/iid',
  'digits/cnn/iid',
  'mnist/mlp/iid',
  'mnist/cnn/iid',
  'digits/mlp/byLabel',
];

/** Parses `mnist/cnn/iid`. @throws RangeError with the allowed values */
export function runOf(text: string, overrides: Partial<Pick<Run, 'updates' | 'localSteps'>> = {}): Run {
  const [task, preset, partition = 'iid', ...more] = text.split('/');
  const run = {
    task: oneOf(DATA_SETS, task, text),
    preset: oneOf(PRESETS, preset, text),
    partition: oneOf(PARTITIONS, partition, text),
  };
  if (more.length > 0) throw new RangeError(`"${text}" has more than three words: write mnist/cnn/iid.`);
  const length =
    run.partition === 'iid' ? { updates: UPDATES, target: TARGETS[`${run.task}/${run.preset}`] } : BY_LABEL;
  return { ...run, ...length, ...overrides };
}

export const nameOf = ({ task, preset, partition }: Run): string => `${task}/${preset}/${partition}`;

function oneOf<T extends string>(known: readonly T[], word: string | undefined, text: string): T {
  const found = known.find((one) => one === word);
  if (found !== undefined) return found;
  throw new RangeError(`"${text}" is not a run: "${word ?? ''}" can be ${known.join(' or ')}.`);
}

/** The uid of a Model, from which validators derive the initial weights. */
export const uidOf = (seed: number): string => `b8a7c0de-0000-4000-8000-${String(seed).padStart(12, '0')}`;

/** The Model as in a charter. Certification is off, and what the options do not set has the product's default. */
export function modelOf(options: ModelOptions): TrainingModel {
  const { task, preset, partition, localSteps, waitMilliseconds, seed = 1, splitSeed } = options;
  const { data, testRows } = TASKS[task];
  return {
    uid: uidOf(seed),
    name: task,
    generation: 1,
    probeSeed: 7,
    spec: TrainingSpec.parse({
      network: 'bench',
      architecture: { preset },
      data: { ...data, partition, split: { testRows, seed: splitSeed } },
      learning: { waitMilliseconds, localSteps },
      versions: { everyAge: NEVER },
    }),
  };
}
