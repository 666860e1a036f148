/** A stream of a SPDY connection as a Node stream. */
import { Duplex } from 'node:stream';

/** The parts of the connection that a stream uses. */
export interface Wire {
  send(stream: number, bytes: Buffer, last: boolean, done: (error?: Error | null) => void): void;
  reset(stream: number): void;
}

export class SpdyStream extends Duplex {
  readonly id: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly #wire: Wire;
  #onRead: (() => void) | undefined;

  constructor(id: number, headers: ReadonlyMap<string, string>, wire: Wire) {
    super({ allowHalfOpen: true });
    this.id = id;
    this.headers = headers;
    this.#wire = wire;
  }

  /** Adds received bytes, null for the end. Resolves when there is room for more. */
  async receive(bytes: Buffer | null): Promise<void> {
    if (this.destroyed || this.push(bytes) || bytes === null) return;
    await new Promise<void>((resolve) => {
      this.#onRead = resolve;
    });
  }

  #unblock(): void {
    this.#onRead?.();
    this.#onRead = undefined;
  }

  override _read(): void {
    this.#unblock();
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#wire.send(this.id, bytes, false, done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#wire.send(this.id, Buffer.alloc(0), true, done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#unblock();
    // Both sides have finished, or one has disconnected: reset the stream, so that the other does not wait.
    if (!this.readableEnded || !this.writableFinished) this.#wire.reset(this.id);
    done(error);
  }
}
