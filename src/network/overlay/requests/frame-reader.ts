import * as varint from 'uint8-varint';
import type { Uint8ArrayList } from 'uint8arraylist';

/** A peer announced a frame that is larger than the limit. Nothing of it was kept. */
export class FrameTooLargeError extends Error {
  override readonly name = 'FrameTooLargeError';

  constructor(maxBytes: number) {
    super(`the frame has more than ${maxBytes} bytes`);
  }
}

/** Four bytes hold 28 bits of a length, which is above all limits. */
const MAX_LENGTH_BYTES = 4;

/** The length of a frame, encoded as an unsigned varint. */
export function lengthPrefix(length: number): Uint8Array {
  return varint.encode(length);
}

/** Splits received data into frames: an unsigned varint length, then the body. The length is checked before any of the body is kept. */
export class FrameReader {
  readonly #maxBytes: number;
  readonly #allocate: (length: number) => Uint8Array;
  /** The length that is being read: its value so far, and its number of bytes. It may be split between two reads. */
  #length = 0;
  #lengthBytes = 0;
  /** A body of which only a part has arrived, and the size of that part. */
  #body: Uint8Array | undefined;
  #filled = 0;

  /**
   * @param maxBytes limit for the body of a frame
   * @param allocate memory for a frame that arrives in pieces. By default not from the pool of small Buffers, because it may be kept for long
   */
  constructor(maxBytes: number, allocate: (length: number) => Uint8Array = Buffer.allocUnsafeSlow) {
    this.#allocate = allocate;
    this.#maxBytes = maxBytes;
  }

  /** Whether only a part of the next frame has arrived. */
  get hasPartialFrame(): boolean {
    return this.#body !== undefined || this.#lengthBytes > 0;
  }

  /** Returns the frames that are complete now. They may be views of `piece`. @throws FrameTooLargeError */
  *read(piece: Uint8Array): Generator<Uint8Array> {
    let at = 0;
    while (at < piece.byteLength) {
      if (this.#body === undefined) {
        const byte = piece[at++] as number;
        this.#length |= (byte & 0x7f) << (7 * this.#lengthBytes);
        this.#lengthBytes += 1;
        if (byte >= 0x80 && this.#lengthBytes < MAX_LENGTH_BYTES) continue;
        if (byte >= 0x80 || this.#length > this.#maxBytes) throw new FrameTooLargeError(this.#maxBytes);
        const length = this.#length;
        this.#length = 0;
        this.#lengthBytes = 0;
        if (piece.byteLength - at >= length) {
          yield piece.subarray(at, at + length);
          at += length;
          continue;
        }
        this.#body = this.#allocate(length);
        this.#filled = 0;
      }
      const some = piece.subarray(at, at + this.#body.byteLength - this.#filled);
      this.#body.set(some, this.#filled);
      this.#filled += some.byteLength;
      at += some.byteLength;
      if (this.#filled < this.#body.byteLength) return;
      const whole = this.#body;
      this.#body = undefined;
      yield whole;
    }
  }
}

/** Position of the body of the first frame, which may be incomplete; undefined while its length is. @throws FrameTooLargeError */
export function bodyOf(
  bytes: Uint8ArrayList,
  maxBytes: number,
): { readonly from: number; readonly to: number } | undefined {
  for (let i = 0; i < MAX_LENGTH_BYTES; i++) {
    if (i >= bytes.byteLength) return undefined;
    if (bytes.get(i) >= 0x80) continue;
    const length = varint.decode(bytes);
    if (length > maxBytes) break;
    return { from: i + 1, to: i + 1 + length };
  }
  throw new FrameTooLargeError(maxBytes);
}
