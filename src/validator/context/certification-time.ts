import type { Histogram } from 'prom-client';
import { dropOldest } from '../../lib/base/index.ts';

/** A height that is not certified is skipped, so that no more than this are open for one model. */
const MAX_OPEN = 16;

/** Measures how long it takes from the first proposal of a version that this validator makes or evaluates until one is certified. */
export class CertificationTime {
  readonly #seconds: Histogram<'model'>;
  /** When the first version of each height was proposed, by the model's uid. Monotonic ms. */
  readonly #open = new Map<string, Map<number, number>>();

  constructor(seconds: Histogram<'model'>) {
    this.#seconds = seconds;
  }

  /** A version was proposed for this height. @param now monotonic ms */
  proposed(uid: string, height: number, now: number): void {
    const heights = this.#open.get(uid) ?? new Map<number, number>();
    this.#open.set(uid, heights);
    if (!heights.has(height)) heights.set(height, now);
    dropOldest(heights, MAX_OPEN);
  }

  /** Forgets a model that is gone. */
  forget(uid: string): void {
    this.#open.delete(uid);
  }

  /** A version of this height was certified; lower heights no longer can be. @param now monotonic ms */
  certified(uid: string, height: number, model: string, now: number): void {
    const heights = this.#open.get(uid);
    const since = heights?.get(height);
    if (since !== undefined) this.#seconds.observe({ model }, (now - since) / 1000);
    for (const one of heights?.keys() ?? []) if (one <= height) heights?.delete(one);
  }
}
