/** A watchdog for work that makes no progress for longer than a limit. There is no limit on the total time. */
export class StallTimer {
  readonly #milliseconds: number;
  readonly #onStall: () => void;
  #timer: NodeJS.Timeout;
  #hasAdvanced = false;

  /** @param milliseconds the limit; work is ended between once and twice this time after its last progress */
  constructor(milliseconds: number, onStall: () => void) {
    this.#milliseconds = milliseconds;
    this.#onStall = onStall;
    this.#timer = this.#wait();
  }

  /** Reports progress. It is fast enough to be called very often. */
  advance(): void {
    this.#hasAdvanced = true;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #wait(): NodeJS.Timeout {
    return setTimeout(() => {
      if (!this.#hasAdvanced) {
        this.#onStall();
        return;
      }
      this.#hasAdvanced = false;
      this.#timer = this.#wait();
    }, this.#milliseconds);
  }
}
