/** A task whose result is known: each site pulls each weight towards a target of its own, and the best weights are the mean of the targets. */
import { seeded } from '../../../../../../src/lib/base/index.ts';
import type { Trainee } from '../../../../../../src/ml/learning/exchange/trainee.ts';
import { type Layout, layoutOf } from '../../../../../../src/ml/learning/model/weight-layout.ts';

export const SITES = 4;

export interface BowlOptions {
  readonly seed: number;
  /** The share of the way to its target that a site goes in one update. */
  readonly rate: number;
  /** The size of the weights of each tensor. */
  readonly scales: readonly number[];
  /** Every 100th weight is larger by this factor. */
  readonly outlier: number;
}

export class Bowl {
  readonly layout: Layout;
  readonly start: Float32Array;
  readonly #rate: number;
  readonly #units: Float64Array;
  readonly #best: Float64Array;
  /** Half of the sites have their target this far above the best weights, and half below. */
  readonly #apart: Float64Array;

  /** @param length of each tensor */
  constructor({ seed, rate, scales, outlier }: BowlOptions, length: number) {
    const random = seeded(seed);
    this.layout = layoutOf(scales.map((_, at) => ({ name: `layer${at}/kernel`, shape: [length] })));
    this.#rate = rate;
    this.#units = new Float64Array(this.layout.size).map(
      (_, at) => scales[Math.floor(at / length)]! * (at % 100 === 0 ? outlier : 1),
    );
    const drawn = (): Float64Array => this.#units.map((unit) => unit * (2 * random() - 1));
    this.start = new Float32Array(drawn());
    this.#best = drawn();
    this.#apart = drawn();
  }

  trained(weights: Float32Array, site: number): Float32Array {
    const [result, side] = [weights.slice(), site % 2 === 0 ? 0.5 : -0.5];
    for (let at = 0; at < result.length; at++)
      result[at]! += this.#rate * (this.#best[at]! + side * this.#apart[at]! - weights[at]!);
    return result;
  }

  /** Each weight counts in its own unit, so that small ones matter as much as large ones. */
  loss(weights: ArrayLike<number>): number {
    let sum = 0;
    for (let at = 0; at < weights.length; at++) sum += ((weights[at]! - this.#best[at]!) / this.#units[at]!) ** 2;
    return sum / weights.length;
  }

  /** The share of the first loss that these models have removed, on average. */
  learned(models: readonly ArrayLike<number>[]): number {
    return 1 - models.reduce((sum, weights) => sum + this.loss(weights), 0) / models.length / this.loss(this.start);
  }

  trainee(site: number): Trainee {
    return {
      layout: this.layout,
      baselineLoss: 1,
      referenceLoss: (weights) => this.loss(weights),
      train: (weights) => {
        weights.set(this.trained(weights, site));
        return { steps: 1, loss: 1 };
      },
    };
  }
}
