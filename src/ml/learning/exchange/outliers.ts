import type { Arrival, CurvatureCheck } from './curvature.ts';
import { Distances } from './distances.ts';
import type { Trainee } from './trainee.ts';

/** Nothing is an outlier until this number of models has been received. */
const MIN_SAMPLES = 8;
/** An outlier is further away than this multiple of the median. */
const MEDIAN_FACTOR = 1.5;
/** A model as near as this is never an outlier. Otherwise the validator with the hardest rows would be one. */
const NEAR = 0.2;
/** With 1, all outliers would move the weights equally far, and a third of attackers would still undo what the others learn. */
const POWER = 4;

/**
 * Lets models count less that are much further away than most: the further, the less they move the local weights. This is for
 * validators with different data, where the reference set does not find attackers: an old or a blank model can be better there
 * than one just trained on a single class.
 *
 * A validator that is far from the others catches up at once if their models are better than what it serves. Otherwise it does so when they
 * have moved the median. In this way the smaller side of a network partition joins the larger one. See docs/adr/0021.
 */
export class Outliers {
  readonly #trainee: Pick<Trainee, 'referenceLoss'>;
  readonly #distances = new Distances(MIN_SAMPLES);
  readonly #curvature: CurvatureCheck | undefined;

  /** @param curvature also finds poison that is as near as honest models */
  constructor(trainee: Pick<Trainee, 'referenceLoss'>, curvature?: CurvatureCheck) {
    this.#trainee = trainee;
    this.#curvature = curvature;
  }

  /** Called with the first weights, and whenever the local ones were replaced. */
  reset(weights: Float32Array): void {
    this.#curvature?.reset(weights);
  }

  /**
   * @param distance relative to the norm of the local weights
   * @returns 0..1: how much the received model counts
   */
  weigh(distance: number, arrival: Arrival, served: Float32Array): number {
    const weight = this.#weighByDistance(distance, arrival.received, served);
    return weight * (this.#curvature?.weigh(arrival, weight) ?? 1);
  }

  #weighByDistance(distance: number, received: Float32Array, served: Float32Array): number {
    const radius = Math.max(NEAR, MEDIAN_FACTOR * (this.#distances.quantile(0.5) ?? distance));
    this.#distances.remember(distance);
    if (distance <= radius || this.#trainee.referenceLoss(received) < this.#trainee.referenceLoss(served)) return 1;
    return (radius / distance) ** POWER;
  }
}
