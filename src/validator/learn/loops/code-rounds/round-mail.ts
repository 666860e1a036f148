import { REASONS } from '../../../../api/index.ts';
import type { ExchangeLoopOptions } from '../gossip/exchange-loop.ts';
import { discardFrame, type Frame, holdFrame } from '../round-files.ts';
import type { PatienceOptions } from './patience.ts';

const RESEND_MS = 500;

export interface RoundMailOptions extends Pick<ExchangeLoopOptions, 'sleep' | 'on'>, Pick<PatienceOptions, 'reportOf'> {
  /** @returns the number of bytes that it has sent */
  readonly send: (peer: string, message: Message, signal: AbortSignal) => Promise<number>;
}

/** The weights that a validator had at an age. */
export interface Message {
  readonly age: number;
  readonly bytes: Frame;
  /** Its sender was late. The frame has what its round has changed, which a later round can use too. */
  readonly isChange?: boolean | undefined;
  /** The receiver is to keep the frame, since the next one may come as a difference to it. */
  readonly isBase?: boolean | undefined;
  /** How many bytes it took to receive it. Default: those of the frame. */
  readonly receivedBytes?: number | undefined;
  /** What is sent in place of `bytes` to a peer that has kept this earlier frame. */
  readonly difference?: { readonly bytes: Frame; readonly base: Frame } | undefined;
}

/** Keeps the weights of partners until their round, and offers the own ones until each partner has taken them. It discards the frames that it drops. */
export class RoundMail {
  readonly #options: RoundMailOptions;
  /** At most two for each peer, oldest first. */
  readonly #inbox = new Map<string, readonly Message[]>();
  /** The highest age that each peer has sent. */
  readonly #heard = new Map<string, number>();
  /** The newest own message, and the peers that have not taken it yet, or have been sent it a second time. */
  #sent: (Message & { readonly owed: Set<string>; readonly repeated: Set<string> }) | undefined;
  readonly #sending = new Set<string>();
  #signal: AbortSignal | undefined;

  constructor(options: RoundMailOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#inbox.size === 0;
  }

  /** The newest own message. */
  get sent(): Message | undefined {
    return this.#sent;
  }

  /** Messages are sent from now on, until the signal is aborted. */
  open(signal: AbortSignal): void {
    this.#signal = signal;
  }

  /** The highest age that a peer has sent. */
  heardOf(peer: string): number | undefined {
    return this.#heard.get(peer);
  }

  /** Whether the newest own message waits for another attempt to reach a peer. */
  owes(peer: string): boolean {
    return this.#sent?.owed.has(peer) === true;
  }

  /** @returns whether the message is of use: it is new, and not older than the own weights. A change always is, and the caller keeps it */
  receive(peer: string, message: Message, ownAge: number): boolean {
    if (message.age <= (this.#heard.get(peer) ?? -1)) {
      this.#repeatTo(peer);
      return false;
    }
    this.#heard.set(peer, message.age);
    if (message.isChange) return true;
    if (message.age < ownAge) return false;
    const messages = [...(this.#inbox.get(peer) ?? []), message];
    for (const dropped of messages.splice(0, messages.length - 2)) discardFrame(dropped.bytes);
    this.#inbox.set(peer, messages);
    return true;
  }

  /** Removes and returns the newest due message of each peer. Earlier ones are dropped. */
  take(
    ownAge: number,
    isDue: (message: Message) => boolean,
  ): readonly { readonly peer: string; readonly message: Message }[] {
    return [...this.#inbox].flatMap(([peer, messages]) => {
      const message = messages.findLast((one) => one.age >= ownAge && isDue(one));
      const later = messages.filter(({ age }) => age > (message?.age ?? ownAge));
      for (const one of messages) if (one !== message && !later.includes(one)) discardFrame(one.bytes);
      if (later.length === 0) this.#inbox.delete(peer);
      else this.#inbox.set(peer, later);
      return message === undefined ? [] : [{ peer, message }];
    });
  }

  /** Sends a message in the background. Earlier ones that have not been taken are given up. */
  post(message: Message | undefined, receivers: readonly string[]): void {
    for (const frame of framesOf(message)) holdFrame(frame);
    for (const frame of framesOf(this.#sent)) discardFrame(frame);
    this.#sent = message && { ...message, owed: new Set(receivers), repeated: new Set() };
    for (const peer of receivers) void this.#deliver(peer);
  }

  /** A peer that sends an age again has restarted, and lost what it had received. Once is enough, or two could answer each other for ever. */
  #repeatTo(peer: string): void {
    const sent = this.#sent;
    if (sent === undefined || sent.repeated.has(peer)) return;
    sent.repeated.add(peer);
    sent.owed.add(peer);
    void this.#deliver(peer);
  }

  /** Tries until the peer has taken the newest message that is meant for it. Never rejects. */
  async #deliver(peer: string): Promise<void> {
    const { send, sleep, reportOf, on } = this.#options;
    const signal = this.#signal;
    if (signal === undefined || this.#sending.has(peer)) return;
    this.#sending.add(peer);
    const isAway = (report = reportOf(peer)): boolean =>
      report === undefined || report.problem?.reason === REASONS.WaitingForCode;
    for (let hasFailed = false; !signal.aborted && this.#sent?.owed.has(peer); ) {
      const { owed, repeated: _, ...message } = this.#sent;
      // A peer that has sent this round is back, whatever its last report says.
      if (!hasFailed || !isAway() || this.#heard.get(peer) === message.age) {
        owed.delete(peer);
        try {
          on.sent(peer, await send(peer, message, signal));
          hasFailed = false;
        } catch (error) {
          owed.add(peer);
          on.sent(peer, (message.difference ?? message).bytes.byteLength, error);
          hasFailed = true;
        }
      }
      if (hasFailed) await sleep(RESEND_MS, signal).catch(() => undefined);
    }
    this.#sending.delete(peer);
  }
}

const framesOf = (message: Message | undefined): readonly (Frame | undefined)[] => [
  message?.bytes,
  message?.difference?.bytes,
];
