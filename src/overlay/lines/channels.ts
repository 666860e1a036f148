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
  /** Opens a line to a member, and connects to it first if needed. */
  readonly open: (peer: string, signal: AbortSignal) => Promise<TLSSocket>;
  readonly isMember: (peer: string) => boolean;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
}

const second = 1000;
/** Deadline for opening a line, connecting included. */
const OPEN_TIMEOUT_MS = 15 * second;
/** Lines of one peer: one that it opened, one that we opened, and one more while a lost line is replaced. */
const MAX_LINES = 3;
/** The parts of a smaller frame are copied into one buffer, which costs less than several writes. */
const smallBytes = 64 * 1024;

/** The channels of one protocol, one for each peer. */
export class ChannelSet implements Channels {
  readonly #init: ChannelsOptions;
  readonly #channels = new Map<string, Channel>();

  constructor(options: ChannelsOptions) {
    this.#init = options;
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

  /** A member has opened a line. */
  add(peer: string, line: TLSSocket): void {
    this.#channel(peer).add(line);
  }

  #channel(peer: string): Channel {
    const known = this.#channels.get(peer);
    if (known !== undefined) return known;
    const channel = new Channel(peer, this.#init, () => {
      if (this.#channels.get(peer) !== channel) return;
      this.#channels.delete(peer);
      this.#init.events.onClosed(peer);
    });
    this.#channels.set(peer, channel);
    return channel;
  }
}

/** Frames that wait for a line. */
interface Waiting {
  readonly frames: (readonly Uint8Array[])[];
  bytes: number;
}

/**
 * The channel to one peer. It has one line, or two when both sides opened one at the same time; frames are sent over the oldest. When any line
 * closes, the whole channel is closed, so that both sides know that frames may be lost.
 */
class Channel {
  readonly #peer: string;
  readonly #init: ChannelsOptions;
  readonly #ended: () => void;
  readonly #lines: TLSSocket[] = [];
  /** Frames that wait for a line; undefined when no line is being opened. */
  #waiting: Waiting | undefined;
  #isClosed = false;

  constructor(peer: string, options: ChannelsOptions, ended: () => void) {
    this.#peer = peer;
    this.#init = options;
    this.#ended = ended;
  }

  get isOpen(): boolean {
    return this.#lines.length > 0;
  }

  send(parts: readonly Uint8Array[]): boolean {
    const line = this.#lines.find(({ writable }) => writable);
    if (line !== undefined) return this.#write(line, parts);
    if (this.#lines.length > 0) return false; // the line is closing, and `onClosed` is called soon
    const waiting = this.#opening();
    waiting.frames.push(parts);
    waiting.bytes += lengthOf(parts);
    return waiting.bytes < this.#init.options.maxBufferedBytes;
  }

  open(): void {
    if (this.#lines.length === 0) this.#opening();
  }

  add(line: TLSSocket): void {
    const { options, events, isMember, log } = this.#init;
    line.on('error', (error) => log.debug({ peer: this.#peer, reason: error.message }, 'connection error on a line'));
    if (this.#isClosed || !isMember(this.#peer) || this.#lines.length >= MAX_LINES) {
      line.destroy();
      return;
    }
    this.#lines.push(line);
    const fail = (error: Error, event: Interaction): void => {
      log.debug({ peer: this.#peer, reason: error.message }, 'closing a channel because of an error');
      this.#init.onInteraction(this.#peer, event);
      this.close(error);
    };
    const onFrame = (frame: Uint8Array): boolean => {
      events.onFrame(this.#peer, frame);
      return !this.#isClosed;
    };
    const incoming = new Incoming(line, options, onFrame, fail);
    line.on('close', () => {
      incoming.release();
      this.close(new Error('the peer closed a line'));
    });
    line.on('drain', () => {
      if (!this.#isClosed) events.onDrain(this.#peer);
    });
    line.on('data', (piece) => incoming.take(plain(piece)));
    this.#flush(line);
  }

  close(reason: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting = undefined;
    this.#init.log.debug({ peer: this.#peer, protocol: this.#init.protocol, reason: reason.message }, 'channel closed');
    for (const line of this.#lines) line.destroy();
    this.#ended();
  }

  #write(line: TLSSocket, parts: readonly Uint8Array[]): boolean {
    // A socket emits `drain` only after more than its high-water mark was buffered.
    const most = Math.max(this.#init.options.maxBufferedBytes, line.writableHighWaterMark);
    const length = lengthOf(parts);
    if (line.writableLength + length > 4 * most) {
      this.close(new Error('the peer reads too slowly'));
      return false;
    }
    const frame = [lengthPrefix(length), ...parts];
    if (length < smallBytes) line.write(Buffer.concat(frame));
    else {
      line.cork();
      for (const part of frame) line.write(part);
      line.uncork();
    }
    return line.writableLength < most;
  }

  #flush(line: TLSSocket): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    this.#waiting = undefined;
    let hasRoom = true;
    for (const parts of waiting.frames) if (!this.#isClosed) hasRoom = this.#write(line, parts);
    if (hasRoom && !this.#isClosed) this.#init.events.onDrain(this.#peer);
  }

  #opening(): Waiting {
    if (this.#waiting !== undefined) return this.#waiting;
    this.#waiting = { frames: [], bytes: 0 };
    void this.#open();
    return this.#waiting;
  }

  async #open(): Promise<void> {
    const { protocol, open, log } = this.#init;
    const limit = requestDeadline(OPEN_TIMEOUT_MS);
    try {
      this.add(await open(this.#peer, limit.signal));
    } catch (error) {
      log.debug({ peer: this.#peer, protocol, reason: shortErrorMessage(error) }, 'could not open a channel');
      // The peer may have opened one meanwhile.
      if (this.#lines.length === 0) this.close(toError(error));
    } finally {
      limit.done();
    }
  }
}

const lengthOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { byteLength }) => sum + byteLength, 0);

/** Reads the frames of one line, with limits on their size, time and number. */
class Incoming {
  readonly #reader: FrameReader;
  readonly #rate: FrameRateLimit;
  readonly #frameTimeoutMs: number;
  readonly #onFrame: (frame: Uint8Array) => boolean;
  readonly #fail: (error: Error, event: Interaction) => void;
  /** Until the deadline of the frame that has begun. */
  #late: NodeJS.Timeout | undefined;

  /** @param onFrame returns whether to read more frames */
  constructor(
    line: TLSSocket,
    options: ChannelOptions,
    onFrame: (frame: Uint8Array) => boolean,
    fail: (error: Error, event: Interaction) => void,
  ) {
    this.#reader = new FrameReader(options.maxFrameBytes);
    this.#rate = new FrameRateLimit(line, options.maxFramesPerSecond);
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
      const isPaused = this.#rate.took(frames);
      if (frames > 0 || isPaused) this.#inTime();
      if (this.#reader.isWithin && !isPaused) this.#late ??= setTimeout(() => this.#tooLate(), this.#frameTimeoutMs);
    } catch (error) {
      this.#fail(toError(error), error instanceof FrameTooLargeError ? 'oversize' : 'malformed');
    }
  }

  release(): void {
    clearTimeout(this.#late);
    this.#rate.release();
  }

  #inTime(): void {
    clearTimeout(this.#late);
    this.#late = undefined;
  }

  #tooLate(): void {
    this.#fail(new Error(`a frame did not arrive within ${this.#frameTimeoutMs} ms`), 'timeout');
  }
}

/** Stops reading a line for the rest of a second in which too many frames arrived. Small frames would cost more CPU than their size suggests. */
class FrameRateLimit {
  readonly #line: TLSSocket;
  readonly #most: number;
  /** Frames since `#since`, which is at most a second ago. */
  #count = 0;
  #since = Number.NEGATIVE_INFINITY;
  /** Runs while the line is paused. */
  #timer: NodeJS.Timeout | undefined;

  constructor(line: TLSSocket, most: number) {
    this.#line = line;
    this.#most = most;
  }

  /** @returns whether the line is paused now */
  took(frames: number): boolean {
    const now = performance.now();
    if (now - this.#since >= second) [this.#since, this.#count] = [now, 0];
    this.#count += frames;
    if (this.#count > this.#most && this.#timer === undefined) {
      this.#line.pause();
      this.#timer = setTimeout(() => this.#resume(), this.#since + second - now);
    }
    return this.#line.isPaused();
  }

  release(): void {
    clearTimeout(this.#timer);
  }

  #resume(): void {
    this.#timer = undefined;
    this.#since = Number.NEGATIVE_INFINITY;
    this.#line.resume();
  }
}
