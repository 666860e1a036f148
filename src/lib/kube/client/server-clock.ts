/** How far the clock of the API server is from ours, as its answers tell. */
export class ServerClock {
  #aheadMs = 0;

  /** Negative if it is behind. 0 until it has answered, and while the difference is too small to be seen. */
  get aheadMs(): number {
    return this.#aheadMs;
  }

  /**
   * @param date the header of an answer
   * @param sentAt our time before the request, and `answeredAt` that after the answer. Unix ms
   */
  observe(date: string | undefined, sentAt: number, answeredAt: number): void {
    const at = Date.parse(date ?? '');
    if (Number.isNaN(at)) return;
    // The header has whole seconds, and latency is not skew: the estimate moves only as far as this answer demands.
    this.#aheadMs = Math.max(at - answeredAt, Math.min(this.#aheadMs, at + 1000 - sentAt));
  }
}
