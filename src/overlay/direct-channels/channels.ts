import type { TLSSocket } from 'node:tls';
import type { Logger } from 'pino';
import { shortErrorMessage, toError } from '../../base/index.ts';
import { plain } from '../../codec/index.ts';
import { requestDeadline } from '../requests/deadline.ts';
import { FrameReader, FrameTooLargeError, lengthPrefix } from '../requests/frame-reader.ts';
import type { ChannelEvents, ChannelOptions, Channels, Interaction } from '../types.ts';

export interface ChannelsOptions {
  readonly protocol: string;
  readonly options: ChannelOptions;
  readonly events: ChannelEvents;
  /** Opens a socket to a member, and connects to it first if needed. */
  readonly open: (peer: string, signal: AbortSignal) => Promise<TLSSocket>;
  readonly isMember: (peer: string) => boolean;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
}

const second = 1000;
/** Deadline for opening a socket, connecting included. */
const OPEN_TIMEOUT_MS = 15 * second;
/** Maximum number of sockets to one peer: one that it opened, one that we opened, and one more while a lost socket is replaced. */
const MAX_SOCKETS_PER_PEER = 3;
/** The parts of a smaller frame are copied into one buffer, which costs less than several writes. */
const SMALL_FRAME_BYTES = 64 * 1024;

/** The direct channels of one protocol, one for each peer. */
export class ChannelSet implements Channels {
  readonly #options: ChannelsOptions;
  readonly #channels = new Map<string, Channel>();

  constructor(options: ChannelsOptions) {
    this.#options = options;
  }

  send(peer: string, parts: readonly Uint8Array[]): boolean {
    return this.#channel(peer).send(parts);
  }

  open(peer: string): void {
    this.#channel(peer).open();
  }

  isOpen(peer: string): boolean {
    return this.#channels.get(peer)?.isOpen === true;
  }

  close(peer: string, reason: Error): void {
    this.#channels.get(peer)?.close(reason);
  }

  stop(): void {
    for (const channel of this.#channels.values()) channel.close(new Error('the overlay is stopping'));
  }

  /** A member has opened a socket. */
  add(peer: string, socket: TLSSocket): void {
    this.#channel(peer).add(socket);
  }

  #channel(peer: string): Channel {
    const known = this.#channels.get(peer);
    if (known !== undefined) return known;
    const channel = new Channel(peer, this.#options, () => {
      if (this.#channels.get(peer) !== channel) return;
      this.#channels.delete(peer);
      this.#options.events.onClosed(peer);
    });
    this.#channels.set(peer, channel);
    return channel;
  }
}

/** Frames that wait for a socket. */
interface Waiting {
  readonly frames: (readonly Uint8Array[])[];
  bytes: number;
}

/**
 * The direct channel to one peer. It has one socket, or two when both sides opened one at the same time; frames are sent over the oldest. When any socket
 * closes, the whole channel is closed, so that both sides know that frames may be lost.
 */
class Channel {
  readonly #peer: string;
  readonly #options: ChannelsOptions;
  readonly #ended: () => void;
  readonly #sockets: TLSSocket[] = [];
  /** Frames that wait for a socket; undefined when no socket is being opened. */
  #waiting: Waiting | undefined;
  #isClosed = false;

  constructor(peer: string, options: ChannelsOptions, ended: () => void) {
    this.#peer = peer;
    this.#options = options;
    this.#ended = ended;
  }

  get isOpen(): boolean {
    return this.#sockets.length > 0;
  }

  send(parts: readonly Uint8Array[]): boolean {
    const socket = this.#sockets.find(({ writable }) => writable);
    if (socket !== undefined) return this.#write(socket, parts);
    if (this.#sockets.length > 0) return false; // the socket is closing, and `onClosed` is called soon
    const waiting = this.#opening();
    waiting.frames.push(parts);
    waiting.bytes += lengthOf(parts);
    return waiting.bytes < this.#options.options.maxBufferedBytes;
  }

  open(): void {
    if (this.#sockets.length === 0) this.#opening();
  }

  add(socket: TLSSocket): void {
    const { options, events, isMember, log } = this.#options;
    socket.on('error', (error) =>
      log.debug({ peer: this.#peer, reason: error.message }, 'socket error on a direct channel'),
    );
    if (this.#isClosed || !isMember(this.#peer) || this.#sockets.length >= MAX_SOCKETS_PER_PEER) {
      socket.destroy();
      return;
    }
    this.#sockets.push(socket);
    const fail = (error: Error, event: Interaction): void => {
      log.debug({ peer: this.#peer, reason: error.message }, 'closing a channel because of an error');
      this.#options.onInteraction(this.#peer, event);
      this.close(error);
    };
    const onFrame = (frame: Uint8Array): boolean => {
      events.onFrame(this.#peer, frame);
      return !this.#isClosed;
    };
    const incoming = new Incoming(socket, options, onFrame, fail);
    socket.on('close', () => {
      incoming.release();
      this.close(new Error('the peer closed a socket'));
    });
    socket.on('drain', () => {
      if (!this.#isClosed) events.onDrain(this.#peer);
    });
    socket.on('data', (piece) => incoming.take(plain(piece)));
    this.#flush(socket);
  }

  close(reason: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting = undefined;
    this.#options.log.debug(
      { peer: this.#peer, protocol: this.#options.protocol, reason: reason.message },
      'channel closed',
    );
    for (const socket of this.#sockets) socket.destroy();
    this.#ended();
  }

  #write(socket: TLSSocket, parts: readonly Uint8Array[]): boolean {
    // A socket emits `drain` only after more than its high-water mark was buffered.
    const maxBytes = Math.max(this.#options.options.maxBufferedBytes, socket.writableHighWaterMark);
    const length = lengthOf(parts);
    if (socket.writableLength + length > 4 * maxBytes) {
      this.close(new Error('the peer reads too slowly'));
      return false;
    }
    const frame = [lengthPrefix(length), ...parts];
    if (length < SMALL_FRAME_BYTES) socket.write(Buffer.concat(frame));
    else {
      socket.cork();
      for (const part of frame) socket.write(part);
      socket.uncork();
    }
    return socket.writableLength < maxBytes;
  }

  #flush(socket: TLSSocket): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    this.#waiting = undefined;
    let hasRoom = true;
    for (const parts of waiting.frames) if (!this.#isClosed) hasRoom = this.#write(socket, parts);
    if (hasRoom && !this.#isClosed) this.#options.events.onDrain(this.#peer);
  }

  #opening(): Waiting {
    if (this.#waiting !== undefined) return this.#waiting;
    this.#waiting = { frames: [], bytes: 0 };
    void this.#open();
    return this.#waiting;
  }

  async #open(): Promise<void> {
    const { protocol, open, log } = this.#options;
    const limit = requestDeadline(OPEN_TIMEOUT_MS);
    try {
      this.add(await open(this.#peer, limit.signal));
    } catch (error) {
      log.debug({ peer: this.#peer, protocol, reason: shortErrorMessage(error) }, 'could not open a channel');
      // The peer may have opened one meanwhile.
      if (this.#sockets.length === 0) this.close(toError(error));
    } finally {
      limit.done();
    }
  }
}

const lengthOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { byteLength }) => sum + byteLength, 0);

/** Reads the frames of one socket, with limits on their size, time and number. */
class Incoming {
  readonly #reader: FrameReader;
  readonly #rate: FrameRateLimit;
  readonly #frameTimeoutMs: number;
  readonly #onFrame: (frame: Uint8Array) => boolean;
  readonly #fail: (error: Error, event: Interaction) => void;
  /** Runs while a frame has only partly arrived. */
  #frameTimer: NodeJS.Timeout | undefined;

  /** @param onFrame returns whether to read more frames */
  constructor(
    socket: TLSSocket,
    options: ChannelOptions,
    onFrame: (frame: Uint8Array) => boolean,
    fail: (error: Error, event: Interaction) => void,
  ) {
    this.#reader = new FrameReader(options.maxFrameBytes);
    this.#rate = new FrameRateLimit(socket, options.maxFramesPerSecond);
    this.#frameTimeoutMs = options.frameTimeoutMs;
    this.#onFrame = onFrame;
    this.#fail = fail;
  }

  take(piece: Uint8Array): void {
    try {
      let frames = 0;
      for (const frame of this.#reader.read(piece)) {
        frames += 1;
        if (!this.#onFrame(frame)) return;
      }
      const isPaused = this.#rate.record(frames);
      if (frames > 0 || isPaused) this.#clearFrameTimer();
      if (this.#reader.hasPartialFrame && !isPaused)
        this.#frameTimer ??= setTimeout(() => this.#onFrameTimeout(), this.#frameTimeoutMs);
    } catch (error) {
      this.#fail(toError(error), error instanceof FrameTooLargeError ? 'oversize' : 'malformed');
    }
  }

  release(): void {
    clearTimeout(this.#frameTimer);
    this.#rate.release();
  }

  #clearFrameTimer(): void {
    clearTimeout(this.#frameTimer);
    this.#frameTimer = undefined;
  }

  #onFrameTimeout(): void {
    this.#fail(new Error(`a frame did not arrive within ${this.#frameTimeoutMs} ms`), 'timeout');
  }
}

/** Stops reading a socket for the rest of a second in which too many frames arrived. Small frames would cost more CPU than their size suggests. */
class FrameRateLimit {
  readonly #socket: TLSSocket;
  readonly #maxFrames: number;
  /** Frames since `#since`, which is at most a second ago. */
  #count = 0;
  #since = Number.NEGATIVE_INFINITY;
  /** Runs while the socket is paused. */
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: TLSSocket, maxFrames: number) {
    this.#socket = socket;
    this.#maxFrames = maxFrames;
  }

  /** @returns whether the socket is paused now */
  record(frames: number): boolean {
    const now = performance.now();
    if (now - this.#since >= second) [this.#since, this.#count] = [now, 0];
    this.#count += frames;
    if (this.#count > this.#maxFrames && this.#timer === undefined) {
      this.#socket.pause();
      this.#timer = setTimeout(() => this.#resume(), this.#since + second - now);
    }
    return this.#socket.isPaused();
  }

  release(): void {
    clearTimeout(this.#timer);
  }

  #resume(): void {
    this.#timer = undefined;
    this.#since = Number.NEGATIVE_INFINITY;
    this.#socket.resume();
  }
}
