import type { Privacy } from '../../../api/index.ts';
import type { Random } from '../../../lib/base/index.ts';
import { heartbeat } from '../../../lib/threads/index.ts';
import type { Sample } from '../../data/index.ts';
import type { ClippingTrainer } from '../runtime/trainer.ts';
import { noiseOf } from './budget.ts';
import { fillGaussian, poissonSample, secureRandom } from './noise.ts';

/** The steps of a large table must not make the worker seem hung. */
const HEARTBEAT_ROWS = 1024;

export interface DpSgdOptions {
  readonly privacy: Privacy;
  readonly trainer: ClippingTrainer;
  /** Number of weights. */
  readonly size: number;
  /** Most rows that the trainer takes at once. */
  readonly batchSize: number;
  /** The private rows. Nothing else may read them. */
  readonly rows: Pick<Sample, 'size' | 'at'>;
  /** Default: the cryptographic generator. Only tests pass another one. */
  readonly random?: Random;
}

/**
 * DP-SGD (Abadi et al. 2016): each step samples rows, clips the gradient of each, and adds Gaussian noise to their sum. The optimizer
 * sees only that noisy sum, and no loss is returned.
 *
 * The sum is divided by the usual number of rows in a step. The exact one would show in the size of the noise, so it is estimated from a noisy
 * count in each step, as in Andrew and others 2021 (arXiv:1905.03871). python/murmuration/privacy/counts.py does the same for own code.
 */
export class DpSgd {
  readonly #options: DpSgdOptions;
  readonly #random: Random;
  readonly #deviation: number;
  readonly #countNoise: number;
  /** The sum of the noisy counts, and their number. */
  readonly #counted = { rows: 0, steps: 0 };
  /** Has 64 bits, so that rounding to the 32 bits of the gradient hides which values the noise can take. */
  readonly #sum: Float64Array;
  readonly #gradient: Float32Array;

  constructor(options: DpSgdOptions) {
    const { privacy, size, random = secureRandom() } = options;
    this.#options = options;
    this.#random = random;
    const { noiseMultiplier, countNoise } = noiseOf(privacy);
    this.#deviation = noiseMultiplier * Number(privacy.clip);
    this.#countNoise = countNoise;
    this.#sum = new Float64Array(size);
    this.#gradient = new Float32Array(size);
  }

  /** Takes one step, which must have been leased. `age` is the model's age after it. */
  step(age: number): void {
    const { privacy, trainer, rows, batchSize } = this.#options;
    const [sum, gradient] = [this.#sum, this.#gradient];
    fillGaussian(sum, this.#deviation, this.#random);
    const chosen = poissonSample(rows.size, Number(privacy.samplingRate), this.#random);
    for (let start = 0; start < chosen.length; start += batchSize) {
      const { features, labels } = rows.at(chosen.subarray(start, start + batchSize));
      trainer.addClipped(features, labels, Number(privacy.clip), sum);
      if (start % HEARTBEAT_ROWS < batchSize) heartbeat();
    }
    const usualRows = this.#count(chosen.length);
    for (let i = 0; i < sum.length; i++) gradient[i] = (sum[i] as number) / usualRows;
    trainer.descend(gradient, age);
  }

  /** @returns the mean of the counts plus its standard error, since a divisor that is too small makes the step too long */
  #count(rows: number): number {
    const noise = new Float64Array(1);
    fillGaussian(noise, this.#countNoise, this.#random);
    const counted = this.#counted;
    counted.rows += rows + (noise[0] as number);
    counted.steps++;
    const error = this.#countNoise / Math.sqrt(counted.steps);
    return Math.max(counted.rows / counted.steps, error) + error;
  }
}
