import type { Report } from '../../overlay/index.ts';
import { type VoteFloorOptions, vouchedFor } from './vote-floor.ts';

export interface OtherClocksOptions extends Pick<VoteFloorOptions, 'self' | 'validators'> {
  /** Unix milliseconds on the local clock. */
  readonly now: () => number;
}

/** Estimates network time from the timestamps in the reports of other validators. */
export class OtherClocks {
  readonly #options: OtherClocksOptions;
  /** How far the clock of each peer is ahead of the local one, in milliseconds. */
  readonly #ahead = new Map<string, number>();

  constructor(options: OtherClocksOptions) {
    this.#options = options;
  }

  hear(peer: string, { at }: Pick<Report, 'at'>): void {
    this.#ahead.set(peer, at - this.#options.now());
  }

  /** Network time in unix milliseconds, biased late. Undefined while too few have reported. */
  now(): number | undefined {
    const ahead = vouchedFor(this.#ahead, this.#options);
    return ahead === undefined ? undefined : this.#options.now() + ahead;
  }
}
