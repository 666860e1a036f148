import type { World } from '../world.ts';

/** Interval between two reports, per connected peer: in a larger fleet each validator reports less often. */
const INTERVAL_PER_PEER_MS = 600;
const MIN_INTERVAL_MS = 2_000;
/** Maximum interval. Only every third report reaches members without a direct channel, and after 15 s of silence a validator counts as gone. */
const MAX_INTERVAL_MS = 4_000;
/** Debounce time: changes that come together go into one report. */
const DEBOUNCE_MS = 100;

export const reportIntervalMs = (peers: number): number =>
  Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, INTERVAL_PER_PEER_MS * peers));

export interface ReporterOptions {
  /** Number of connected peers. */
  readonly peers: () => number;
  /** While this is true, the longest interval applies. */
  readonly isIdle?: () => boolean;
  /** Composes a report and sends it to the other members. */
  readonly publish: () => Promise<void>;
  readonly sleep: World['sleep'];
  readonly onError: (error: unknown) => void;
}

/** Sends a report to the other members every two to four seconds, and at once when a version or a chunk has arrived. */
export class Reporter {
  readonly #options: ReporterOptions;
  #wake = new AbortController();
  #isUrgent = false;

  constructor(options: ReporterOptions) {
    this.#options = options;
  }

  /**
   * Reports at once: something has changed that others wait for.
   * @param isUrgent whether the debounce time comes after the report instead of before it
   */
  reportNow(isUrgent = false): void {
    this.#isUrgent ||= isUrgent;
    this.#wake.abort();
  }

  /** Runs until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { peers, isIdle, publish, sleep, onError } = this.#options;
    while (!signal.aborted) {
      const wait = isIdle?.() ? MAX_INTERVAL_MS : reportIntervalMs(peers());
      await sleep(wait, AbortSignal.any([signal, this.#wake.signal])).catch(() => undefined);
      const isUrgent = this.#isUrgent;
      if (this.#wake.signal.aborted && !isUrgent) await sleep(DEBOUNCE_MS, signal).catch(() => undefined);
      this.#wake = new AbortController();
      this.#isUrgent = false;
      if (signal.aborted) return;
      await publish().catch(onError);
      if (isUrgent) await sleep(DEBOUNCE_MS, signal).catch(() => undefined);
    }
  }
}
