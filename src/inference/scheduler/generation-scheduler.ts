/** More generations at once would only make each slower. */
const MAX_RUNNING = 8;

interface Request {
  /** The largest size of its key-value cache. */
  readonly bytes: number;
}

/** Lets generations take turns, step by step. One waits until there is memory for its whole key-value cache. */
export class GenerationScheduler<T extends Request> {
  readonly #waiting = new Set<T>();
  /** The first one has the next turn. */
  readonly #running = new Set<T>();

  get requests(): readonly T[] {
    return [...this.#waiting, ...this.#running];
  }

  add(request: T): void {
    this.#waiting.add(request);
  }

  remove(request: T): void {
    this.#waiting.delete(request);
    this.#running.delete(request);
  }

  /** The request that takes the next step. @param cacheBytes the limit for all key-value caches together */
  schedule(cacheBytes: number): T | undefined {
    // In the order of arrival, so that a large request is not overtaken for ever.
    for (const request of this.#waiting) {
      const bytes = [...this.#running].reduce((sum, { bytes }) => sum + bytes, request.bytes);
      if (this.#running.size >= MAX_RUNNING || (this.#running.size > 0 && bytes > cacheBytes)) break;
      this.#waiting.delete(request);
      this.#running.add(request);
    }
    const [next] = this.#running;
    if (next === undefined) return undefined;
    this.#running.delete(next);
    this.#running.add(next);
    return next;
  }
}
