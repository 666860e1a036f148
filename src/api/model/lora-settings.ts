import { type SettingsSpec, settingsOf, takesSingleRows } from './defaults/settings.ts';

/**
 * Averaging removes noise, so a fleet can take longer steps. Adam divides each step by the noise of the validator's own batch, not by that
 * of the fleet's. So with batches of one row, where noise limits the rate, the rate grows linearly, as with SGD.
 */
const decoderRate = (validators: number): number => 0.002 * Math.min(validators, 4);
const encoderRate = (validators: number): number => 0.001 * Math.sqrt(Math.min(validators, 8));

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
export function loraSettingsOf(spec: SettingsSpec): LoraSettings {
  const { optimizer, learningRate, batchSize, localSteps, everyAge, testRows } = settingsOf(spec);
  const { momentum = '0.9', nesterov = false, maxVelocity = '1', weightDecay = '0' } = optimizer;
  const inFleet = takesSingleRows(spec) ? decoderRate : encoderRate;
  return {
    learningRate: learningRate === undefined ? inFleet : () => Number(learningRate),
    momentum: Number(momentum),
    nesterov,
    maxNorm: Number(maxVelocity),
    weightDecay: Number(weightDecay),
    batchSize: batchSize * (spec.learning.gradientAccumulationSteps ?? 1),
    localSteps,
    everyAge,
    testRows,
  };
}
