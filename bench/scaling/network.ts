import type { VirtualClock } from '../learning/clock.ts';
import type { Machine, Use } from './machine.ts';
import { NETWORK_PRICES } from './prices.ts';

/** Carries messages between simulated machines, and loses none. */
export class Network {
  readonly #clock: VirtualClock;
  readonly #delayMs: number;

  /** @param delayMs in each direction */
  constructor(clock: VirtualClock, delayMs: number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  /** Resolves when the receiver has read the message. @param price what each side pays besides the bytes */
  async carry(from: Machine, to: Machine, bytes: number, use: Use, price: number): Promise<void> {
    const ofEachSide = price + (NETWORK_PRICES.megabyte * bytes) / 1e6;
    await from.onMain(use, ofEachSide);
    await from.upload(bytes);
    await this.delay();
    await to.onMain(use, ofEachSide);
  }

  /** The way of an answer without content. */
  delay(): Promise<void> {
    return new Promise((resolve) => this.#clock.at(this.#clock.now + this.#delayMs, resolve));
  }
}
