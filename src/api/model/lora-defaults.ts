import type { Architecture } from './architecture.ts';
import { CODE_DEFAULTS } from './code-defaults.ts';
import { chosenTestRows, type ModelData } from './data.ts';
import { chosen } from './explicit.ts';
import type { Learning } from './learning.ts';
import type { TaskName } from './metrics.ts';
import { DEFAULT_OPTIMIZER } from './optimizer.ts';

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
  readonly data?: { readonly split: Pick<ModelData['split'], 'testRows' | 'explicit'> } | undefined;
  readonly versions?: { readonly everyAge: number; readonly explicit?: readonly string[] | undefined } | undefined;
}

/** How an adapter is trained. The optimizer is always AdamW. */
export interface LoraSettings {
  /** The learning rate in a fleet of this size. */
  readonly learningRate: (validators: number) => number;
  /** Adam's beta1. */
  readonly momentum: number;
  readonly nesterov: boolean;
  /** Gradients are clipped to this norm. */
  readonly maxNorm: number;
  readonly weightDecay: number;
  /** The rows of a step, in all accumulated batches. They are computed in micro-batches that fit into memory. */
  readonly batchSize: number;
  readonly localSteps: number;
  readonly everyAge: number;
  /** Undefined: as many as can be evaluated in seconds. */
  readonly testRows: number | undefined;
}

/** The settings in effect for a Model with `architecture.pretrained.lora`. */
export function loraSettingsOf({ task, learning, data, versions }: LoraSpec): LoraSettings {
  // A private step has many rows, as that of an encoder.
  const defaults = task === 'generation' && learning.privacy === undefined ? DECODER : ENCODER;
  const { momentum = '0.9', nesterov = false, maxVelocity = '1', weightDecay = '0' } = learning.optimizer;
  const rate = chosenLoraRate(learning.optimizer);
  return {
    learningRate: rate === undefined ? defaults.learningRate : () => Number(rate),
    momentum: Number(momentum),
    nesterov,
    maxNorm: Number(maxVelocity),
    weightDecay: Number(weightDecay),
    batchSize: (chosen(learning, 'batchSize') ?? defaults.batchSize) * (learning.gradientAccumulationSteps ?? 1),
    localSteps: chosen(learning, 'localSteps') ?? defaults.localSteps,
    everyAge: (versions && chosen(versions, 'everyAge')) ?? EVERY_AGE,
    testRows: data && chosenTestRows(data.split),
  };
}

/** The learning rate that the user has asked for. That of the default optimizer is as little a choice as the general default. */
export function chosenLoraRate(optimizer: Learning['optimizer']): string | undefined {
  const { name, learningRate, explicit } = optimizer;
  const isDefault = name === DEFAULT_OPTIMIZER.name && learningRate === DEFAULT_OPTIMIZER.learningRate;
  return isDefault && !explicit?.includes('learningRate') ? undefined : chosen(optimizer, 'learningRate');
}

/** The number of updates from one version to the next, for any complete spec. */
export function everyAgeOf(
  spec: LoraSpec & { readonly versions: { readonly everyAge: number }; readonly code?: object | undefined },
): number {
  if (spec.code !== undefined) return chosen(spec.versions, 'everyAge') ?? CODE_DEFAULTS.everyAge;
  return spec.architecture.pretrained?.lora === undefined ? spec.versions.everyAge : loraSettingsOf(spec).everyAge;
}
