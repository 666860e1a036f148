import { free, toError } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import type { Responder } from '../requests/answer.ts';
import type { Transport } from '../requests/ask.ts';
import { REPLY_OVERHEAD_BYTES } from '../requests/reply.ts';
import type { ChannelEvents, ChannelOptions, Channels, HandleOptions, RequestHandler } from '../types.ts';

const [request, reply] = [0, 1];
/** Before each request and reply: which of the two it is, and the number of the request (32 bits, little-endian). */
const HEADER_BYTES = 5;
/** Pause before another direct channel is opened to a peer that had none. */
const RETRY_MS = 60_000;

export interface DirectRequestsOptions {
  readonly options: HandleOptions;
  readonly channels: (options: ChannelOptions, events: ChannelEvents) => Channels;
  readonly answers: Responder;
  readonly handler: RequestHandler;
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
}

/**
 * Sends the requests and replies of one protocol over direct channels. For protocols with many requests: opening a libp2p stream for each would
 * take several milliseconds of CPU.
 */
export class DirectRequests {
  readonly #options: DirectRequestsOptions;
  readonly #channels: Channels;
  /** Requests without a reply yet, by peer and number. */
  readonly #pending = new Map<string, Map<number, PromiseWithResolvers<Uint8Array>>>();
  /** Aborts the handlers of requests from a peer. */
  readonly #gone = new Map<string, AbortController>();
  /** Peers to which a direct channel was opened, and until when that is not tried again. */
  readonly #tried = new Map<string, number>();
  /** Peers whose direct channel has no room; resolves when it has. */
  readonly #full = new Map<string, PromiseWithResolvers<void>>();
  #last = 0;

  constructor(init: DirectRequestsOptions) {
    this.#options = init;
    const { maxRequestBytes, timeoutMs } = init.options;
    const options: ChannelOptions = {
      maxFrameBytes: HEADER_BYTES + REPLY_OVERHEAD_BYTES + maxRequestBytes,
      frameTimeoutMs: timeoutMs,
      maxFramesPerSecond: 256,
      maxBufferedBytes: HEADER_BYTES + maxRequestBytes,
    };
    this.#channels = init.channels(options, {
      onFrame: (peer, frame) => this.#onFrame(peer, frame),
      onDrain: (peer) => this.#hasRoom(peer),
      onClosed: (peer) => this.#onClosed(peer),
    });
  }

  /** Sends requests over the direct channel to a peer. Undefined when the request is too large or there is no direct channel. Then one is opened for later requests. */
  transport(peer: string, { byteLength }: Uint8Array): Transport | undefined {
    if (byteLength > this.#options.options.maxRequestBytes) return undefined;
    if (this.#channels.isOpen(peer)) return (bytes, _maxFrameBytes, signal) => this.#request(peer, bytes, signal);
    const now = this.#options.now();
    for (const [other, until] of this.#tried) if (until < now) this.#tried.delete(other);
    if (!this.#tried.has(peer)) {
      this.#tried.set(peer, now + RETRY_MS);
      this.#channels.open(peer);
    }
    return undefined;
  }

  async #request(peer: string, bytes: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    signal.throwIfAborted();
    this.#last = (this.#last + 1) >>> 0;
    const number = this.#last;
    const waiting = Promise.withResolvers<Uint8Array>();
    const pending = this.#pending.get(peer) ?? new Map<number, typeof waiting>();
    this.#pending.set(peer, pending.set(number, waiting));
    const giveUp = () => waiting.reject(toError(signal.reason));
    signal.addEventListener('abort', giveUp, { once: true });
    try {
      void this.#send(peer, [headerOf(request, number), bytes], signal);
      return await waiting.promise;
    } finally {
      signal.removeEventListener('abort', giveUp);
      pending.delete(number);
    }
  }

  #onFrame(peer: string, frame: Uint8Array): void {
    const [kind] = frame;
    if (frame.byteLength < HEADER_BYTES || (kind !== request && kind !== reply))
      throw new MalformedError('a frame of a direct channel', 'it is neither a request nor a reply');
    const number = new DataView(frame.buffer, frame.byteOffset).getUint32(1, true);
    const rest = new Uint8Array(frame.buffer, frame.byteOffset + HEADER_BYTES, frame.byteLength - HEADER_BYTES);
    // A request must begin at the start of its memory. A frame that shares its memory would keep the rest of the received data.
    const body = kind === reply && frame.byteLength === frame.buffer.byteLength ? rest : rest.slice();
    if (kind === request) void this.#answer(peer, number, body);
    // Nobody waits for a late reply any more, so it is dropped.
    else this.#pending.get(peer)?.get(number)?.resolve(body);
  }

  async #answer(peer: string, number: number, body: Uint8Array): Promise<void> {
    const { answers, handler } = this.#options;
    const gone = this.#gone.get(peer) ?? new AbortController();
    this.#gone.set(peer, gone);
    const inbound = {
      peer,
      gone: gone.signal,
      read: async () => body,
      answer: (bytes: Uint8Array, signal: AbortSignal) => handler(bytes, peer, signal),
      send: (bytes: Uint8Array) => this.#send(peer, [headerOf(reply, number), bytes], gone.signal, () => free(bytes)),
    };
    await answers.respond(inbound).catch(() => undefined); // the peer notices by its own deadline
  }

  /** Sends a frame, after waiting for room if needed. */
  async #send(peer: string, parts: readonly Uint8Array[], signal: AbortSignal, onWritten?: () => void): Promise<void> {
    for (let full = this.#full.get(peer); full !== undefined; full = this.#full.get(peer)) await full.promise;
    if (signal.aborted) return;
    // Set before sending, because the direct channel may close during `send`.
    this.#full.set(peer, Promise.withResolvers());
    if (this.#channels.send(peer, parts, onWritten)) this.#hasRoom(peer);
  }

  #hasRoom(peer: string): void {
    this.#full.get(peer)?.resolve();
    this.#full.delete(peer);
  }

  #onClosed(peer: string): void {
    this.#hasRoom(peer);
    const error = new Error('the direct channel was closed');
    for (const waiting of this.#pending.get(peer)?.values() ?? []) waiting.reject(error);
    this.#pending.delete(peer);
    this.#gone.get(peer)?.abort(error);
    this.#gone.delete(peer);
  }
}

function headerOf(kind: number, number: number): Uint8Array {
  const head = new DataView(new ArrayBuffer(HEADER_BYTES));
  head.setUint8(0, kind);
  head.setUint32(1, number, true);
  return new Uint8Array(head.buffer);
}
