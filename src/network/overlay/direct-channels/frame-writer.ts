import type { Writable } from 'node:stream';
import { lengthPrefix } from '../requests/frame-reader.ts';

/**
 * Bytes that the socket gets at a time. TLS copies all that it gets into new memory, and then encrypts it into more. From 256 KiB on, that
 * memory comes from the system each time, with a page fault for every 4 KiB.
 */
const WRITE_BYTES = 240 * 1024;
/** The parts of a smaller frame are copied into one buffer, which costs less than several writes. */
const SMALL_FRAME_BYTES = 64 * 1024;

/** A frame to send. */
export interface Outgoing {
  readonly parts: readonly Uint8Array[];
  /** The parts are no longer needed. Not called if the socket is closed before. */
  readonly onWritten: (() => void) | undefined;
}

export const lengthOf = (parts: readonly Uint8Array[]): number =>
  parts.reduce((sum, { byteLength }) => sum + byteLength, 0);

/** Writes frames to a socket in order, a limited number of bytes at a time. */
export class FrameWriter {
  readonly #socket: Writable;
  readonly #onProgress: () => void;
  readonly #queue: { bytes: Uint8Array; readonly onWritten: (() => void) | undefined }[] = [];
  #bufferedBytes = 0;
  #isWriting = false;

  /** @param onProgress fewer bytes are buffered now */
  constructor(socket: Writable, onProgress: () => void) {
    this.#socket = socket;
    this.#onProgress = onProgress;
  }

  /** Bytes that the system has not taken yet. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  write({ parts, onWritten }: Outgoing): void {
    const length = lengthOf(parts);
    const frame = [lengthPrefix(length), ...parts];
    const pieces = length < SMALL_FRAME_BYTES ? [Buffer.concat(frame)] : frame;
    for (const [at, bytes] of pieces.entries())
      this.#queue.push({ bytes, onWritten: at === pieces.length - 1 ? onWritten : undefined });
    this.#bufferedBytes += lengthOf(pieces);
    this.#writeNext();
  }

  #writeNext(): void {
    if (this.#isWriting || this.#queue.length === 0) return;
    this.#isWriting = true;
    const pieces: Uint8Array[] = [];
    let room = WRITE_BYTES;
    let whole = 0;
    for (const next of this.#queue) {
      const piece = next.bytes.byteLength <= room ? next.bytes : next.bytes.subarray(0, room);
      pieces.push(piece);
      room -= piece.byteLength;
      if (piece === next.bytes) whole += 1;
      else next.bytes = next.bytes.subarray(piece.byteLength);
      if (room === 0) break;
    }
    const finished = this.#queue.splice(0, whole);
    const done = (error: Error | null | undefined): void => {
      if (error || this.#socket.destroyed) return; // the socket reports it, and is closed
      this.#isWriting = false;
      this.#bufferedBytes -= WRITE_BYTES - room;
      for (const { onWritten } of finished) onWritten?.();
      this.#writeNext();
      this.#onProgress();
    };
    this.#socket.cork();
    for (const [at, piece] of pieces.entries()) this.#socket.write(piece, at === pieces.length - 1 ? done : undefined);
    this.#socket.uncork();
  }
}
