/** Number of past distances that are kept. */
const MEMORY = 64;

/** How far the models that were received lately were from the own weights. */
export class Distances {
  readonly #enough: number;
  readonly #past: number[] = [];

  /** @param enough there is no quantile of fewer distances */
  constructor(enough: number) {
    this.#enough = enough;
  }

  remember(distance: number): void {
    this.#past.push(distance);
    if (this.#past.length > MEMORY) this.#past.shift();
  }

  /** @param share 0..1 */
  quantile(share: number): number | undefined {
    if (this.#past.length < this.#enough) return undefined;
    return this.#past.toSorted((a, b) => a - b)[Math.floor(share * (this.#past.length - 1))];
  }
}
