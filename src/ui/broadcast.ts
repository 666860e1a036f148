/** Sends the newest message under each name to all listeners, and to those who join later. */
export class Broadcast {
  readonly #newest = new Map<string, string>();
  readonly #listeners = new Set<(name: string) => void>();

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** Does nothing if the last message of this name was the same. */
  send(name: string, message: string): void {
    if (this.#newest.get(name) === message) return;
    this.#newest.set(name, message);
    for (const listener of this.#listeners) listener(name);
  }

  /** Those who join later get no message under any other name. */
  keepOnly(names: ReadonlySet<string>): void {
    for (const name of this.#newest.keys()) if (!names.has(name)) this.#newest.delete(name);
  }

  /** The newest message of this name. */
  newest(name: string): string | undefined {
    return this.#newest.get(name);
  }

  /** Calls `listener` with the name of each message: now for those there are, and then for each new one. */
  listen(listener: (name: string) => void): () => void {
    this.#listeners.add(listener);
    for (const name of this.#newest.keys()) listener(name);
    return () => this.#listeners.delete(listener);
  }
}
