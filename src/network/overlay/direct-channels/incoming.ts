import type { Duplex } from 'node:stream';
import { RateLimiter, systemClock, toError } from '../../../lib/base/index.ts';
import { FrameReader, FrameTooLargeError } from '../requests/frame-reader.ts';
import type { ChannelEvents, ChannelOptions, Interaction } from '../types.ts';

const second = 1000;

/** Reads the frames of one socket, with limits on their size, time and number. */
export class Incoming {
  readonly #reader: FrameReader;
  readonly #rate: FrameThrottle;
  readonly #frameTimeoutMs: number;
  readonly #onFrame: (frame: Uint8Array) => boolean;
  readonly #fail: (error: Error, event: Interaction) => void;
  /** Runs while a frame has only partly arrived. */
  #frameTimer: NodeJS.Timeout | undefined;

  /** @param onFrame returns whether to read more frames */
  constructor(
    socket: Duplex,
    options: ChannelOptions & Pick<ChannelEvents, 'allocate'>,
    onFrame: (frame: Uint8Array) => boolean,
    fail: (error: Error, event: Interaction) => void,
  ) {
    this.#reader = new FrameReader(options.maxFrameBytes, options.allocate);
    this.#rate = new FrameThrottle(socket, options.maxFramesPerSecond);
    this.#frameTimeoutMs = options.frameTimeoutMs;
    this.#onFrame = onFrame;
    this.#fail = fail;
  }

  /** @param piece from the socket; it may be empty afterwards */
  take(piece: Uint8Array): void {
    try {
      let frames = 0;
      let isInUse = false;
      for (const frame of this.#reader.read(piece)) {
        frames += 1;
        isInUse ||= frame.buffer === piece.buffer;
        if (!this.#onFrame(frame)) return;
      }
      if (!isInUse) free(piece);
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

/** Frees an array that has its own memory. V8 would let tens of megabytes of them wait. */
function free({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0);
}

/** Stops reading a socket for the rest of a second in which too many frames arrived. Small frames would cost more CPU than their size suggests. */
class FrameThrottle {
  readonly #socket: Duplex;
  readonly #frames: RateLimiter;
  /** Runs while the socket is paused. */
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Duplex, maxFrames: number) {
    this.#socket = socket;
    this.#frames = new RateLimiter({ tokens: maxFrames, periodMs: second, refill: 'window' }, systemClock.monotonic);
  }

  /** @returns whether the socket is paused now */
  record(frames: number): boolean {
    this.#frames.spend(frames);
    if (this.#frames.balance() < 0 && this.#timer === undefined) {
      this.#socket.pause();
      this.#timer = setTimeout(() => this.#resume(), this.#frames.waitMs());
    }
    return this.#socket.isPaused();
  }

  release(): void {
    clearTimeout(this.#timer);
  }

  #resume(): void {
    this.#timer = undefined;
    this.#socket.resume();
  }
}
