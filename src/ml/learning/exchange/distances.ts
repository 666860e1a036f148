/** Number of past distances that are kept. */
const MEMORY = 64;

/** Distances of recently received models from the local weights. */
export class Distances {
  readonly #minSamples: number;
  readonly #past: number[] = [];

  /** @param minSamples minimum number of distances for a quantile */
  constructor(minSamples: number) {
    this.#minSamples = minSamples;
  }

  remember(distance: number): void {
    this.#past.push(distance);
    if (this.#past.length > MEMORY) this.#past.shift();
  }

  /** @param share 0..1 */
  quantile(share: number): number | undefined {
    if (this.#past.length < this.#minSamples) return undefined;
    return this.#past.toSorted((a, b) => a - b)[Math.floor(share * (this.#past.length - 1))];
  }
}
