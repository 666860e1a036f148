/** Notices links on which fewer bits would make rounds much shorter. */
import { MAX_ATTACHED_BYTES } from './notes.ts';

/** So many rounds in a row. A single one may have waited for a member that was gone. */
const SLOW_ROUNDS = 3;
const MIN_MS = 500;
/** A quicker exchange is mostly hashes and sums, which packing does not spare. */
const SLOW_BYTES_PER_MS = 5000;

/** The *exchange* lasts from the last offer of a round to its decision. */
export class ExchangeTime {
  readonly #bytes: number;
  #begunAt: number;
  #offeredAt: number;
  #slowRounds = 0;

  /** @param bytes of the weights */
  constructor(bytes: number, now: number) {
    this.#bytes = bytes;
    [this.#begunAt, this.#offeredAt] = [now, now];
  }

  get isSlow(): boolean {
    return this.#slowRounds >= SLOW_ROUNDS && this.#bytes > MAX_ATTACHED_BYTES;
  }

  offered(now: number): void {
    this.#offeredAt = now;
  }

  settled(now: number, hasTrained: boolean): void {
    const limit = Math.max(MIN_MS, (now - this.#begunAt) / 2, this.#bytes / SLOW_BYTES_PER_MS);
    if (hasTrained) this.#slowRounds = now - this.#offeredAt > limit ? this.#slowRounds + 1 : 0;
    this.#begunAt = now;
  }
}
