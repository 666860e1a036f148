import type { Report } from '../../network/overlay/index.ts';
import { corroboratedValue, type VoteFloorOptions } from './vote-floor.ts';

export interface NetworkTimeOptions extends Pick<VoteFloorOptions, 'self' | 'validators'> {
  /** Unix milliseconds on the local clock. */
  readonly now: () => number;
}

/** Estimates network time from the timestamps in the reports of other validators. */
export class NetworkTime {
  readonly #options: NetworkTimeOptions;
  /** How far the clock of each peer is ahead of the local one, in milliseconds. */
  readonly #ahead = new Map<string, number>();

  constructor(options: NetworkTimeOptions) {
    this.#options = options;
  }

  onReport(peer: string, { at }: Pick<Report, 'at'>): void {
    this.#ahead.set(peer, at - this.#options.now());
  }

  /** Network time in unix milliseconds, biased late. Undefined while too few have reported. */
  now(): number | undefined {
    const ahead = corroboratedValue(this.#ahead, this.#options);
    return ahead === undefined ? undefined : this.#options.now() + ahead;
  }
}
