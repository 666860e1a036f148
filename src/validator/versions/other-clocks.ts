import type { Report } from '../../overlay/index.ts';
import { type VoteFloorOptions, vouchedFor } from './vote-floor.ts';

export interface OtherClocksOptions extends Pick<VoteFloorOptions, 'self' | 'validators'> {
  /** Unix milliseconds on the own clock. */
  readonly now: () => number;
}

/** Compares the own clock with those of the other validators, by the dates of their reports. */
export class OtherClocks {
  readonly #options: OtherClocksOptions;
  /** How far the clock of each peer is ahead of the own one, in milliseconds. */
  readonly #ahead = new Map<string, number>();

  constructor(options: OtherClocksOptions) {
    this.#options = options;
  }

  hear(peer: string, { at }: Pick<Report, 'at'>): void {
    this.#ahead.set(peer, at - this.#options.now());
  }

  /** Unix milliseconds as the others tell it, rather too late than too early; undefined as long as too few have reported. */
  now(): number | undefined {
    const ahead = vouchedFor(this.#ahead, this.#options);
    return ahead === undefined ? undefined : this.#options.now() + ahead;
  }
}
