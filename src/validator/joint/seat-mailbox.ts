import { createHash } from 'node:crypto';
import type { Logger } from 'pino';
import { AGREEMENTS_PROTOCOL, exchangeMail } from '../../network/joint/index.ts';
import { type Overlay, Refusal, serve } from '../../network/overlay/index.ts';
import type { SeatRoster } from './seat-roster.ts';

/** An owner can replace its record only this often. Each change makes the operator verify signatures. */
const CHANGE_MS = 2_000;
const RETRY_MS = 3_000;

export interface SeatMailboxOptions {
  readonly overlay: Pick<Overlay, 'handle' | 'roleOf' | 'request'>;
  readonly roster: Pick<SeatRoster, 'isSeat' | 'foreign' | 'foreignPeers' | 'ownerOf'>;
  /** The record of another owner has changed. */
  readonly onMail: () => void;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly log: Logger;
}

interface Letter {
  readonly bytes: Uint8Array;
  readonly digest: string;
  readonly at: number;
}

/**
 * Carries agreements between the own operator and the seats of other owners. It keeps the newest record of each owner, unread and in memory
 * only: after a restart it asks the other seats again, and the operator sees from the report that its record is missing.
 */
export class SeatMailbox {
  readonly #options: SeatMailboxOptions;
  #own: Letter;
  readonly #foreign = new Map<string, Letter>();
  /** Digest of the own record that each foreign seat has got. */
  readonly #delivered = new Map<string, string>();
  /** When a seat may be tried again; infinite while a request is open. */
  readonly #notBefore = new Map<string, number>();

  constructor(options: SeatMailboxOptions) {
    this.#options = options;
    this.#own = this.#letterOf(new Uint8Array());
    const admits = (): boolean => {
      if (options.roster.isSeat()) return true;
      throw new Refusal('not-here', 'this validator is no seat of a joint network, or not yet');
    };
    serve(options.overlay, AGREEMENTS_PROTOCOL, ({ record }, from) => ({ records: this.#answer(record, from) }), {
      admits,
    });
  }

  /** See Report.mail. */
  get digest(): string {
    const digests = [this.#own, ...this.#foreign.values()].map(({ digest }) => digest);
    return createHash('sha256').update(digests.join()).digest('hex').slice(0, 32);
  }

  /** Starts to send the own record to the connected seats that lack it. To be called about once a second. */
  deliver(signal: AbortSignal): void {
    const { roster, monotonic } = this.#options;
    const seats = roster.foreign();
    for (const name of this.#foreign.keys()) if (!seats.some(({ owner }) => owner === name)) this.#foreign.delete(name);
    for (const known of [this.#delivered, this.#notBefore])
      for (const peer of known.keys()) if (roster.ownerOf(peer) === undefined) known.delete(peer);
    for (const peer of roster.foreignPeers()) {
      const isDue = (this.#notBefore.get(peer) ?? 0) <= monotonic();
      if (isDue && this.#delivered.get(peer) !== this.#own.digest) void this.#exchange(peer, signal);
    }
  }

  async #exchange(peer: string, signal: AbortSignal): Promise<void> {
    const { overlay, roster, monotonic, log } = this.#options;
    const { bytes, digest } = this.#own;
    this.#notBefore.set(peer, Number.POSITIVE_INFINITY);
    try {
      const [theirs] = await exchangeMail(overlay, peer, bytes, { maxRecords: 1, signal });
      const owner = roster.ownerOf(peer);
      if (theirs !== undefined && owner !== undefined) this.#keep(owner, theirs);
      this.#delivered.set(peer, digest);
      this.#notBefore.delete(peer);
    } catch (error) {
      log.debug({ err: error, peer }, 'could not exchange agreements with a seat; trying again');
      this.#notBefore.set(peer, monotonic() + RETRY_MS);
    }
  }

  #answer(record: Uint8Array, from: string): Uint8Array[] {
    const { overlay, roster } = this.#options;
    if (overlay.roleOf(from) === 'operator') {
      this.#own = this.#letterOf(record);
      return [...this.#foreign.values()].map(({ bytes }) => bytes);
    }
    const owner = roster.ownerOf(from);
    if (owner !== undefined) this.#keep(owner, record);
    return [this.#own.bytes];
  }

  /** @throws Refusal if the owner has just sent another record */
  #keep(owner: string, record: Uint8Array): void {
    const [known, letter] = [this.#foreign.get(owner), this.#letterOf(record)];
    if (record.byteLength === 0 || letter.digest === known?.digest) return;
    if (known !== undefined && letter.at - known.at < CHANGE_MS)
      throw new Refusal('busy', 'the record of this owner has just changed; send it again in a few seconds');
    this.#foreign.set(owner, letter);
    this.#options.onMail();
  }

  #letterOf(bytes: Uint8Array): Letter {
    const digest = createHash('sha256').update(bytes).digest('hex');
    return { bytes: bytes.slice(), digest, at: this.#options.monotonic() };
  }
}
