import { ModelSpec } from '../../../src/api/index.ts';
import { DEFAULT_OPTIMIZER } from '../../../src/api/model/optimizer.ts';
import type { CharterModel } from '../../../src/overlay/index.ts';
import { TASKS, type TaskName } from '../tasks.ts';

/** Mean time from one exchange to the next: the shortest allowed one, so that CPUs are always busy. */
export const WAIT_MILLISECONDS = 10;
/** The same where accuracies are compared. If eight validators on two cores never pause, they end less accurate. */
export const FLEET_WAIT_MILLISECONDS = 20;
export const BATCH_SIZE = 32;
/** No versions are created, since only training and gossip are measured. */
export const NEVER = 1_000_000_000;

const IMAGES = ['digits', 'mnist'] as const;
const PRESETS = ['mlp', 'cnn'] as const;
const PARTITIONS = ['iid', 'byLabel'] as const;

/** What validators learn, and how. */
export interface Training {
  readonly task: TaskName;
  readonly preset: (typeof PRESETS)[number];
  readonly partition: (typeof PARTITIONS)[number];
  /** Mini-batches per update. */
  readonly localSteps?: number;
  readonly fanout?: number;
  readonly learningRate?: number;
  readonly momentum?: number;
  /** Decides the first weights and the order of rows. */
  readonly seed?: number;
  /** Decides which rows are held out. */
  readonly splitSeed?: number;
}

/** A training of a fixed length, after which accuracies are compared. */
export interface Run extends Training {
  readonly task: (typeof IMAGES)[number];
  /** Updates per validator. */
  readonly updates: number;
  readonly localSteps: number;
  /** The time until this error is measured too. */
  readonly target: number;
  /** The learning rate of one process with all rows, whose steps are not averaged with others. */
  readonly loneRate: number;
}

/** Updates of ten mini-batches, and the best of three learning rates for each side, in simulations with other seeds. */
const TERMS = {
  'digits/mlp': { updates: 300, target: 0.05, learningRate: 0.4, loneRate: 0.2 },
  'digits/cnn': { updates: 200, target: 0.05, learningRate: 0.2, loneRate: 0.1 },
  'mnist/mlp': { updates: 240, target: 0.08, learningRate: 0.1, loneRate: 0.025 },
  'mnist/cnn': { updates: 120, target: 0.05, learningRate: 0.1, loneRate: 0.025 },
} as const;

/** The default runs. */
export const USUAL_RUNS = ['digits/mlp/iid', 'digits/cnn/iid', 'mnist/mlp/iid', 'mnist/cnn/iid', 'digits/mlp/byLabel'];

/** Parses `mnist/cnn/iid`. @throws RangeError with the allowed values */
export function runOf(text: string, changed: Partial<Pick<Run, 'updates' | 'localSteps'>> = {}): Run {
  const [task, preset, partition = 'iid', ...more] = text.split('/');
  const run = {
    task: oneOf(IMAGES, task, text),
    preset: oneOf(PRESETS, preset, text),
    partition: oneOf(PARTITIONS, partition, text),
  };
  if (more.length > 0) throw new RangeError(`"${text}" has more than three words: write mnist/cnn/iid.`);
  const terms = TERMS[`${run.task}/${run.preset}`];
  // With parts by label, validators exchange models more often.
  const few = { updates: 5 * terms.updates, localSteps: 2, learningRate: 0.1 };
  return { ...run, ...terms, localSteps: 10, ...(run.partition === 'byLabel' ? few : {}), ...changed };
}

export const nameOf = ({ task, preset, partition }: Run): string => `${task}/${preset}/${partition}`;

function oneOf<T extends string>(known: readonly T[], word: string | undefined, text: string): T {
  const found = known.find((one) => one === word);
  if (found !== undefined) return found;
  throw new RangeError(`"${text}" is no run: "${word ?? ''}" can be ${known.join(' or ')}.`);
}

/** Total number of mini-batches of a fleet. */
export const stepsOf = ({ updates, localSteps }: Run, validators: number): number => validators * updates * localSteps;

/** The uid of a Model, from which validators derive the first weights. */
export const uidOf = (seed: number): string => `b8a7c0de-0000-4000-8000-${String(seed).padStart(12, '0')}`;

/** The Model of a training, as in a charter. What the training does not set has its default. */
export function modelOf(training: Training, waitMilliseconds = WAIT_MILLISECONDS): CharterModel {
  const { task, preset, partition, localSteps, fanout, seed = 1, splitSeed } = training;
  const { learningRate = DEFAULT_OPTIMIZER.learningRate, momentum = DEFAULT_OPTIMIZER.momentum } = training;
  const { data, testRows } = TASKS[task];
  return {
    uid: uidOf(seed),
    name: task,
    generation: 1,
    probeSeed: 7,
    spec: ModelSpec.parse({
      network: 'bench',
      architecture: { preset },
      data: { ...data, partition, split: { testRows, seed: splitSeed } },
      learning: {
        waitMilliseconds,
        localSteps,
        fanout,
        batchSize: BATCH_SIZE,
        optimizer: { name: 'sgd', learningRate: String(learningRate), momentum: String(momentum) },
      },
      versions: { everyAge: NEVER },
    }),
  };
}
