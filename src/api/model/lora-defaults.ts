import type { Architecture } from './architecture.ts';
import { DEFAULT_TEST_ROWS } from './data.ts';
import type { Learning } from './learning.ts';
import type { TaskName } from './metrics.ts';
import { DEFAULT_OPTIMIZER } from './optimizer.ts';

/** What the API server fills in. It suits small classifiers, and cannot change. With LoRA, these values count as unset. */
const STORED = {
  learningRate: '0.3',
  batchSize: 32,
  localSteps: 10,
  everyAge: 500,
  testRows: DEFAULT_TEST_ROWS,
} as const;

/**
 * A row of a language model has up to hundreds of tokens that count, and that of an encoder has one label.
 *
 * Averaging removes noise, so a fleet can take longer steps. Adam divides each step by the noise of the validator's own batch, not by that
 * of the fleet's. So with batches of one row, where noise limits the rate, the rate grows linearly, as with SGD.
 */
const DECODER = { learningRate: (n: number): number => 0.002 * Math.min(n, 4), batchSize: 1, localSteps: 2 } as const;
const ENCODER = {
  learningRate: (n: number): number => 0.001 * Math.sqrt(Math.min(n, 8)),
  batchSize: 16,
  localSteps: 2,
} as const;
const EVERY_AGE = 100;

interface LoraSpec {
  readonly task?: TaskName | undefined;
  readonly architecture: Architecture;
  readonly learning: Learning;
  readonly data?: { readonly split: { readonly testRows: number } } | undefined;
  readonly versions?: { readonly everyAge: number } | undefined;
}

/** How an adapter is trained. The optimizer is always AdamW. */
export interface LoraSettings {
  /** The learning rate in a fleet of this size. */
  readonly learningRate: (validators: number) => number;
  /** Adam's beta1. */
  readonly momentum: number;
  /** Gradients are clipped to this norm. */
  readonly maxNorm: number;
  readonly weightDecay: number;
  readonly batchSize: number;
  readonly localSteps: number;
  readonly everyAge: number;
  /** Undefined: as many as can be evaluated in seconds. */
  readonly testRows: number | undefined;
}

/** The settings in effect for a Model with `architecture.pretrained.lora`. */
export function loraSettingsOf({ task, learning, data, versions }: LoraSpec): LoraSettings {
  const defaults = task === 'generation' ? DECODER : ENCODER;
  const { name, learningRate, momentum = '0.9', maxVelocity = '1', weightDecay = '0' } = learning.optimizer;
  const isDefaultRate =
    learningRate === STORED.learningRate ||
    (name === DEFAULT_OPTIMIZER.name && learningRate === DEFAULT_OPTIMIZER.learningRate);
  return {
    learningRate: isDefaultRate ? defaults.learningRate : () => Number(learningRate),
    momentum: Number(momentum),
    maxNorm: Number(maxVelocity),
    weightDecay: Number(weightDecay),
    batchSize: unlessStored(learning.batchSize, 'batchSize') ?? defaults.batchSize,
    localSteps: unlessStored(learning.localSteps, 'localSteps') ?? defaults.localSteps,
    everyAge: unlessStored(versions?.everyAge, 'everyAge') ?? EVERY_AGE,
    testRows: unlessStored(data?.split.testRows, 'testRows'),
  };
}

const unlessStored = (value: number | undefined, field: keyof typeof STORED): number | undefined =>
  value === STORED[field] ? undefined : value;

/** The number of updates from one version to the next, for any Model. */
export const everyAgeOf = (spec: LoraSpec & { readonly versions: { readonly everyAge: number } }): number =>
  spec.architecture.pretrained?.lora === undefined ? spec.versions.everyAge : loraSettingsOf(spec).everyAge;
