import type { Logger } from 'pino';
import { shortErrorMessage } from '../../lib/base/index.ts';

/** Listeners for one kind of event. An error in one is logged, and the others are still called. */
export class Listeners<A extends readonly unknown[]> {
  readonly #what: string;
  readonly #log: Logger;
  readonly #all = new Set<(...args: A) => void>();

  constructor(what: string, log: Logger) {
    this.#what = what;
    this.#log = log;
  }

  /** @returns a function that removes the listener */
  add(f: (...args: A) => void): () => void {
    this.#all.add(f);
    return () => {
      this.#all.delete(f);
    };
  }

  emit(...args: A): void {
    for (const f of [...this.#all]) {
      try {
        f(...args);
      } catch (error) {
        this.#log.error({ event: this.#what, reason: shortErrorMessage(error) }, 'a listener failed');
      }
    }
  }
}
