import type { Random } from '../../../lib/base/index.ts';
import { judgedRows, type Rows, type Sample } from '../../data/index.ts';
import { Guard } from '../exchange/guard.ts';
import { guardOptionsOf, isDrifting, outliersOf } from '../exchange/strategies.ts';
import type { Trainee } from '../exchange/trainee.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { Exchange } from './core/trainable.ts';
import type { Evaluator } from './evaluator.ts';

/** What a BuiltInModel offers for training a model and judging those of others. */
export interface OversightContext {
  readonly reference: Rows;
  readonly sampleOf: (rows: Rows) => Sample;
  readonly evaluator: Evaluator;
  /** Differs between validators. */
  readonly random: Random;
  readonly train: Trainee['train'];
  /** The size of the fleet. */
  readonly validators: () => number;
}

/** How much is evaluated beside training. It depends on what an evaluation costs. */
export interface Oversight {
  /** The number of reference rows for votes. Default: all. */
  readonly referenceRows?: number;
  /** See BestWeightsOptions.gap. */
  readonly validationGap?: number;
  /** Computes steps that are not this validator's training, as in a fleet of this size. Needed where steps depend on it, or are counted. */
  readonly repeating?: <T>(validators: number, compute: () => T) => T;
  /** With audits, updates that start below this age are not claimed. Default: 0. */
  readonly firstClaimedAge?: number;
  exchange(context: OversightContext): Exchange;
}

/** Evaluates every received model. */
export function fullOversight(compiled: Compiled, spec: LearnableModelSpec): Oversight {
  return {
    exchange({ reference, sampleOf, evaluator, train, validators }) {
      const judged = sampleOf(judgedRows(reference, spec.data.partition, compiled.isConvolutional));
      const trainee: Trainee = {
        layout: compiled.layout,
        baselineLoss: compiled.task.baselineLoss,
        train,
        followMerge: (...merge) => compiled.followMerge(...merge),
        referenceLoss: (weights) => evaluator.evaluate(weights, judged).loss,
        mergedReferenceLoss: (weights, received, share) =>
          evaluator.evaluateMerged(weights, received, share, judged).loss,
      };
      return {
        trainee,
        guard: new Guard(trainee, guardOptionsOf(spec)),
        outliers: outliersOf(spec, trainee),
        isDrifting: (isJoint) => isDrifting(spec.data.partition, validators() + (isJoint ? 1 : 0)),
      };
    },
  };
}
