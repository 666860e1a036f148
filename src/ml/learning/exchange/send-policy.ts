import type { Random } from '../../../lib/base/index.ts';

/** How often to send. */
export interface SendPolicy {
  /** Whether received messages are handled at once, not at the end of the wait. */
  readonly reacts: boolean;
  /** Messages to send at the end of a wait. */
  proactive(): number;
  /** Messages to send because of a received one. */
  reactive(isNews: boolean): number;
}

/** One message after each wait, whatever is received. */
export const STEADY: SendPolicy = { reacts: false, proactive: () => 1, reactive: () => 0 };

/**
 * A token account (Danner and Jelasity 2018, randomized). Each wait either earns a token or sends a message; the fuller the account, the
 * likelier it sends. A received model that is newer than the local one spends tokens: the balance divided by A messages are sent. So
 * news spreads fast, while a validator sends at most one message a wait over time.
 */
export class TokenAccount implements SendPolicy {
  readonly reacts = true;
  readonly #capacity: number;
  readonly #reserve: number;
  readonly #random: Random;
  #tokens = 0;

  /** @param options capacity C and reserve A */
  constructor(options: { readonly capacity: number; readonly reserve: number }, random: Random) {
    this.#capacity = options.capacity;
    this.#reserve = options.reserve;
    this.#random = random;
  }

  get tokens(): number {
    return this.#tokens;
  }

  proactive(): number {
    const [a, least] = [this.#tokens, this.#reserve - 1];
    const chance = a < least ? 0 : Math.min(1, (a - least) / (this.#capacity - least));
    if (this.#random() < chance) return 1;
    this.#tokens = Math.min(this.#capacity, a + 1);
    return 0;
  }

  reactive(isNews: boolean): number {
    if (!isNews) return 0;
    const exact = this.#tokens / this.#reserve;
    const whole = Math.floor(exact);
    const count = Math.min(this.#tokens, whole + (this.#random() < exact - whole ? 1 : 0));
    this.#tokens -= count;
    return count;
  }
}
