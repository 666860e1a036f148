/** The shares that turn merges, one after the other, into the weighted mean of all weights of one round. */
export class RoundAverage {
  /** The age of the weights that are averaged. */
  readonly age: number;
  /** Validators, or owners, whose weights have had their turn. */
  readonly #counted = new Set<string>();
  #total: number;

  /** @param ownWeight how much the own weights count */
  constructor(age: number, ownWeight: number) {
    this.age = age;
    this.#total = ownWeight;
  }

  /** Each party has one turn in a round, however often it sends. @returns false if it has had it */
  takeTurn(party: string): boolean {
    if (this.#counted.has(party)) return false;
    this.#counted.add(party);
    return true;
  }

  /** 0..1: the share in the next merge of weights that count this much. */
  shareOf(weight: number): number {
    return weight === 0 ? 0 : weight / (this.#total + weight);
  }

  /** Weights that count this much were merged. */
  add(weight: number): void {
    this.#total += weight;
  }
}
