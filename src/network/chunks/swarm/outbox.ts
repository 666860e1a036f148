import { encodeMessages, inFrames, inMessages, join, type Message } from './messages.ts';

/** What waits to be sent to one peer. */
interface Waiting {
  /** Sent at the end of this turn of the event loop. */
  readonly messages: Message[];
  /** Chunks to announce, by our number for the version. They go with the next frame, or alone when `havesDueAt` has come. */
  readonly haves: Map<number, number[]>;
  /** Latest time to announce them. */
  havesDueAt: number;
}

export interface OutboxOptions {
  /** Whether a peer is connected. Messages to other peers are dropped. */
  readonly isConnected: (peer: string) => boolean;
  readonly send: (peer: string, frame: readonly Uint8Array[]) => void;
}

/**
 * Collects messages to peers, so that fewer frames are sent. Messages of one turn of the event loop go in one frame. Announcements of chunks
 * wait a while for a frame that they can go with.
 */
export class Outbox {
  readonly #options: OutboxOptions;
  readonly #waiting = new Map<string, Waiting>();
  /** Peers that get a frame at the end of this turn. */
  readonly #turn = new Set<string>();

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  /** Send a message at the end of this turn. */
  enqueue(peer: string, message: Message): void {
    if (!this.#options.isConnected(peer)) return;
    const waiting = this.#of(peer);
    if (message.k === 'shut') waiting.haves.delete(message.n);
    if (message.k === 'lost') gather(waiting); // the peer must hear first that we held it
    add(waiting.messages, message);
    this.#sendSoon(peer);
  }

  /** Announce a chunk that we hold now. @param at the latest time to do so */
  announce(peer: string, n: number, index: number, at: number): void {
    const waiting = this.#of(peer);
    const haves = waiting.haves.get(n);
    if (haves === undefined) waiting.haves.set(n, [index]);
    else haves.push(index);
    waiting.havesDueAt = Math.min(waiting.havesDueAt, at);
  }

  /** Send the announcements that are due. @returns whether others still wait */
  due(now: number): boolean {
    let isWaiting = false;
    for (const [peer, { haves, havesDueAt }] of this.#waiting) {
      if (haves.size === 0) continue;
      if (havesDueAt <= now) this.#sendSoon(peer);
      else isWaiting = true;
    }
    return isWaiting;
  }

  forget(peer: string): void {
    this.#waiting.delete(peer);
    this.#turn.delete(peer);
  }

  #of(peer: string): Waiting {
    const known = this.#waiting.get(peer);
    if (known !== undefined) return known;
    const waiting = { messages: [], haves: new Map(), havesDueAt: Number.POSITIVE_INFINITY };
    this.#waiting.set(peer, waiting);
    return waiting;
  }

  #sendSoon(peer: string): void {
    if (this.#turn.size === 0) queueMicrotask(() => this.#flush());
    this.#turn.add(peer);
  }

  #flush(): void {
    const peers = [...this.#turn];
    this.#turn.clear();
    for (const peer of peers) {
      const waiting = this.#waiting.get(peer);
      if (waiting === undefined || !this.#options.isConnected(peer)) continue;
      gather(waiting);
      for (const messages of inFrames(waiting.messages.splice(0))) this.#options.send(peer, encodeMessages(messages));
    }
  }
}

/** Turns announcements into messages. */
function gather(waiting: Waiting): void {
  for (const [n, indexes] of waiting.haves)
    for (const at of inMessages(indexes)) add(waiting.messages, { k: 'have', n, at });
  waiting.haves.clear();
  waiting.havesDueAt = Number.POSITIVE_INFINITY;
}

function add(messages: Message[], message: Message): void {
  const last = messages.at(-1);
  const joined = last && join(last, message);
  if (joined === undefined) messages.push(message);
  else messages[messages.length - 1] = joined;
}
