import type { Privacy } from '../../../api/index.ts';
import type { Random } from '../../../lib/base/index.ts';
import type { Sample } from '../../data/index.ts';
import type { ClippingTrainer } from '../runtime/trainer.ts';
import { budgetOf } from './budget.ts';
import { fillGaussian, poissonSample, secureRandom } from './noise.ts';

/** An update takes fewer steps if they would have more rows than this. Otherwise a large table could make the worker seem hung. */
const MAX_UPDATE_ROWS = 4096;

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
 */
export class DpSgd {
  /** Most steps that one update should take. */
  readonly maxSteps: number;
  readonly #options: DpSgdOptions;
  readonly #random: Random;
  readonly #deviation: number;
  readonly #expectedRows: number;
  /** Has 64 bits, so that rounding to the 32 bits of the gradient hides which values the noise can take. */
  readonly #sum: Float64Array;
  readonly #gradient: Float32Array;

  constructor(options: DpSgdOptions) {
    const { privacy, rows, size, random = secureRandom() } = options;
    this.#options = options;
    this.#random = random;
    this.#deviation = budgetOf(privacy).noiseMultiplier * Number(privacy.clip);
    this.#expectedRows = Number(privacy.samplingRate) * rows.size;
    this.maxSteps = Math.ceil(MAX_UPDATE_ROWS / this.#expectedRows);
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
    }
    // Not by the number of chosen rows, which is private.
    for (let i = 0; i < sum.length; i++) gradient[i] = (sum[i] as number) / this.#expectedRows;
    trainer.descend(gradient, age);
  }
}
