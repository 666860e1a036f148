/** The runs of the scaling benchmark, and their settings. Pure. */
import { GENERATION_LEARNING } from '../../src/cli/train/new-model.ts';
import type { TaskName } from './language-task.ts';
import { type Link, SLOW_LINK } from './slow-link.ts';

export interface Run {
  readonly name: string;
  readonly title: string;
  /** `train` has the settings of `murmur train`, and `plain` those of a Model without any. */
  readonly kind: 'tuned' | 'train' | 'plain' | 'synchronous' | 'flower';
  readonly size: number;
  readonly link?: Link;
}

export const RUNS: readonly Run[] = [
  { name: '1', kind: 'tuned', size: 1, title: '1 validator, tuned' },
  { name: '1-default', kind: 'plain', size: 1, title: '1 validator, plain' },
  ...[2, 4].flatMap((size): Run[] => [
    { name: `${size}`, kind: 'train', size, title: `${size} validators` },
    { name: `${size}-default`, kind: 'plain', size, title: `${size} validators, plain` },
    { name: `${size}-slow`, kind: 'train', size, link: SLOW_LINK, title: `${size} validators, slow links` },
    { name: `sync-${size}`, kind: 'synchronous', size, title: `upper bound for ${size}` },
    { name: `flower-${size}`, kind: 'flower', size, title: `Flower, ${size} clients` },
  ]),
  { name: 'flower-4-slow', kind: 'flower', size: 4, link: SLOW_LINK, title: 'Flower, 4 clients, slow links' },
];

export interface Tuning {
  readonly rate: number;
  readonly batchSize: number;
}

export interface TaskSettings {
  /** For one validator, which sets the target. */
  readonly cpuSeconds: number;
  readonly seeds: readonly number[];
  /** The rows of a round for the tuned validator, which needs no exchanges. Default: two steps, as in fleets. */
  readonly roundRows?: number;
  /** For fleets and Flower. The search for one validator starts there. */
  readonly tuning: (size: number) => Tuning;
}

const loraDefaults = (size: number): Tuning => ({ rate: 0.002 * size, batchSize: 1 });

export const TASKS: Readonly<Record<TaskName, TaskSettings>> = {
  // These were chosen with seed 1. A row takes only milliseconds, so batches are larger than by default.
  code: { cpuSeconds: 40, seeds: [2, 3, 4], roundRows: 32, tuning: (size) => ({ rate: 0.007 * size, batchSize: 4 }) },
  'code-gpt2': { cpuSeconds: 240, seeds: [2, 3, 4], tuning: loraDefaults },
  reference: { cpuSeconds: 240, seeds: [1], tuning: loraDefaults },
};

export function learningOf(kind: Run['kind'], { rate, batchSize }: Tuning, roundRows = 2 * batchSize): object {
  const chosen = kind === 'plain' || kind === 'flower' ? undefined : GENERATION_LEARNING;
  return {
    ...chosen,
    waitMilliseconds: 10,
    batchSize,
    localSteps: Math.ceil(roundRows / batchSize),
    explicit: ['batchSize', 'localSteps'],
    optimizer: { ...chosen?.optimizer, name: 'adam', learningRate: rate.toFixed(6) },
  };
}

/** Doubles or halves the learning rate, and then the batch size, as long as that lowers the loss. */
export function search(start: Tuning, lossOf: (tuning: Tuning) => number): Tuning {
  let [best, lowest] = [start, lossOf(start)];
  const improves = (field: keyof Tuning, factor: number): boolean => {
    const next = { ...best, [field]: best[field] * factor };
    const loss = next.batchSize < 1 ? Number.NaN : lossOf(next);
    if (loss < lowest) [best, lowest] = [next, loss];
    return best === next;
  };
  for (const field of ['rate', 'batchSize'] as const) {
    const factor = improves(field, 2) ? 2 : 0.5;
    while (improves(field, factor));
  }
  return best;
}
