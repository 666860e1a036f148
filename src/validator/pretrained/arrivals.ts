/** Lets a reader wait for single chunks of a fetch that is still running. */
export class Arrivals {
  readonly #coming: Set<number>;
  readonly #awaited = new Map<number, PromiseWithResolvers<void>>();
  #failure: { readonly error: unknown } | undefined;

  /** @param coming the indexes of the chunks that are fetched */
  constructor(coming: readonly number[]) {
    this.#coming = new Set(coming);
  }

  /** Resolves when the chunk is no longer under way: it is in the store, or this fetch does not bring it. @throws the error of the fetch */
  async of(index: number): Promise<void> {
    if (this.#coming.has(index)) {
      const arrival = this.#awaited.get(index) ?? Promise.withResolvers<void>();
      this.#awaited.set(index, arrival);
      await arrival.promise;
    }
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** A chunk is in the store. */
  add(index: number): void {
    this.#coming.delete(index);
    this.#awaited.get(index)?.resolve();
    this.#awaited.delete(index);
  }

  /** Ends all waits when the fetch ends. Never rejects. */
  async follow(fetch: Promise<void>): Promise<void> {
    await fetch.catch((error: unknown) => {
      this.#failure = { error };
    });
    for (const index of this.#coming) this.add(index);
  }
}
