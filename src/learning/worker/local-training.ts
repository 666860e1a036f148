import type { Examples } from '../../data/index.ts';
import type { Audits } from '../audit/audits.ts';
import { TrainingDivergedError } from '../errors.ts';
import type { Trainee } from '../exchange/trainee.ts';
import type { DpSgd } from '../privacy/dp-sgd.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { ModelInit } from '../types.ts';
import { divergedMessage } from './diverged-message.ts';
import type { TrainingRows } from './training-rows.ts';

export interface LocalTrainingOptions {
  readonly model: ModelInit;
  readonly compiled: Compiled;
  readonly rows: TrainingRows;
  /** With `learning.privacy`, it trains instead of `rows`. */
  readonly dpSgd: DpSgd | undefined;
  /** With `learning.audit`, it selects the rows of the updates that it claims. */
  readonly audits: Audits | undefined;
  /** See Oversight.firstClaimedAge. */
  readonly firstClaimedAge?: number | undefined;
}

type Trained = ReturnType<Trainee['train']>;

/** The steps of one update: on the validator's rows, with privacy, or with a claim. */
export class LocalTraining {
  readonly #options: LocalTrainingOptions;
  /** Steps that the next update takes with privacy. */
  #leased = 0;
  /** See Updated.isUnclaimed. It is about the last update. */
  isUnclaimed = false;

  constructor(options: LocalTrainingOptions) {
    this.#options = options;
  }

  /** Allows the next update this many steps. @returns how many of them it will not take; undefined without privacy */
  lease(steps: number): number | undefined {
    const { dpSgd } = this.#options;
    this.#leased = Math.min(steps, dpSgd?.maxSteps ?? 0);
    return dpSgd && steps - this.#leased;
  }

  /** See Trainee.train. */
  train(weights: Float32Array, age: number): Trained {
    const { model, compiled, rows, dpSgd, audits, firstClaimedAge = 0 } = this.#options;
    if (dpSgd !== undefined) {
      return this.#take(this.#leased, weights, age, (step) => {
        dpSgd.step(age + step + 1);
        return 0;
      });
    }
    const trainOn = (batchAt: (step: number) => Examples): Trained =>
      this.#take(model.spec.learning.localSteps, weights, age, (step) => {
        const { features, labels } = batchAt(step);
        return compiled.step(features, labels, age + step + 1);
      });
    const partition = rows.hasUserRows || age < firstClaimedAge ? undefined : rows.partition;
    const claimed = audits?.train(weights, age, partition, trainOn);
    this.isUnclaimed = audits !== undefined && claimed === undefined;
    return claimed ?? trainOn(() => rows.next());
  }

  #take(steps: number, weights: Float32Array, age: number, lossOf: (step: number) => number): Trained {
    const { model, compiled } = this.#options;
    compiled.write(weights);
    let sum = 0;
    for (let step = 0; step < steps; step++) sum += lossOf(step);
    if (!Number.isFinite(sum) || !compiled.read(weights)) throw new TrainingDivergedError(divergedMessage(model, age));
    return { steps, loss: sum / steps };
  }
}
