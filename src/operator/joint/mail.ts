import { errorMessage, type Log } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { encodeAgreements, mergeRecord, type SignedAgreement } from '../../network/joint/index.ts';
import { tryDecode } from '../agreements/record.ts';

/** Time between two attempts to exchange the same things with a seat. */
const RETRY_MS = 3_000;

/** A seat of ours that reports. */
export interface MailSeat {
  readonly peerId: string;
  /** `Report.mail`. */
  readonly mail: string | undefined;
  /** Multiaddr of its pod. */
  readonly address: string | undefined;
}

interface Exchanged {
  isBusy: boolean;
  /** What was last exchanged, or tried. */
  readonly text: string;
  readonly mail: string | undefined;
  /** When to try again after a failure. Unix ms. */
  retryAt?: number;
}

export interface MailOptions {
  /** Sends our record to a seat, and returns those of other owners. */
  readonly exchange: (seat: MailSeat, text: string) => Promise<readonly string[]>;
  /** Called when a seat has brought something new. */
  readonly onMail: () => void;
  readonly now: () => number;
  readonly log: Log;
}

type List = readonly SignedAgreement[];

/** What the seats of one Network have brought from other owners. Nothing here waits for a seat. */
export class Mail {
  readonly #options: MailOptions;
  /** By peer id. */
  readonly #exchanged = new Map<string, Exchanged>();
  readonly #brought = new Map<string, readonly string[]>();
  #changes = 0;
  /** The result of the last merge, and its other inputs. Signatures are checked only when they change. */
  #merged: readonly unknown[] = [];
  #given: { readonly text: string; readonly decoded: List | MalformedError } = { text: '', decoded: [] };

  constructor(options: MailOptions) {
    this.#options = options;
  }

  /** Number of other owners whose records a seat has brought. */
  get owners(): number {
    return Math.max(0, ...[...this.#brought.values()].map((texts) => texts.length));
  }

  /** Starts an exchange with each seat whose mail has changed, or that lacks this text. @param text the record as it is stored */
  send(seats: readonly MailSeat[], text: string): void {
    const { exchange, onMail, now, log } = this.#options;
    for (const peerId of this.#exchanged.keys()) {
      if (seats.some((seat) => seat.peerId === peerId)) continue;
      this.#exchanged.delete(peerId);
      this.#brought.delete(peerId);
    }
    for (const seat of seats) {
      const { peerId, mail } = seat;
      const last = this.#exchanged.get(peerId);
      const isSame = last?.text === text && last.mail === mail;
      if (last?.isBusy || (isSame && now() < (last.retryAt ?? Number.POSITIVE_INFINITY))) continue;
      const state: Exchanged = { isBusy: true, text, mail };
      this.#exchanged.set(peerId, state);
      exchange(seat, text).then(
        (texts) => {
          state.isBusy = false;
          this.#brought.set(
            peerId,
            texts.filter((one) => one !== ''),
          );
          this.#changes++;
          onMail();
        },
        (error: unknown) => {
          state.isBusy = false;
          state.retryAt = now() + RETRY_MS;
          log.debug({ peer: peerId, err: errorMessage(error) }, 'agreements cannot be exchanged with a seat yet');
        },
      );
    }
  }

  /** Why `spec.agreements` cannot be read; undefined if it can. */
  problemOf(text: string): string | undefined {
    if (this.#given.text !== text) this.#given = { text, decoded: tryDecode(text) };
    return this.#given.decoded instanceof MalformedError ? this.#given.decoded.message : undefined;
  }

  /**
   * The record with the agreements of the spec and of the other owners.
   * @param given `spec.agreements`. A malformed text has none
   */
  async merge(recorded: List, given: string): Promise<List> {
    const others = [given, this.#changes];
    if ([encodeAgreements(recorded), ...others].every((one, at) => one === this.#merged[at])) return recorded;
    const listOf = (text: string): List => {
      const decoded = tryDecode(text);
      return decoded instanceof MalformedError ? [] : decoded;
    };
    const received = [...new Set([...this.#brought.values()].flat())].map(listOf);
    const merged = await mergeRecord({ own: [recorded, listOf(given)], received });
    this.#merged = [encodeAgreements(merged), ...others];
    return merged;
  }
}
