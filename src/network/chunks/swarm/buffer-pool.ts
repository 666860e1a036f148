/** Less memory than this is not worth reusing. */
const MIN_BYTES = 64 * 1024;
/** Sizes are rounded up to a multiple of this, so that a buffer fits a chunk with and without the header of its frame. */
const STEP_BYTES = 4096;
/** Maximum size of all unused buffers. */
const MAX_SPARE_BYTES = 16 * 1024 * 1024;

/**
 * Reuses the memory of chunks that were sent or stored. V8 would free it only after a hundred megabytes or more, with a full garbage
 * collection, and new memory costs a page fault for every 4 KiB.
 */
export class BufferPool {
  readonly #lent = new WeakSet<ArrayBufferLike>();
  /** Oldest first. */
  readonly #spare: ArrayBuffer[] = [];
  #spareBytes = 0;

  /** An array of this length, with old content. If it is never given back, it is collected like any other. */
  take(length: number): Uint8Array {
    if (length < MIN_BYTES) return new Uint8Array(length);
    const size = (Math.floor(length / STEP_BYTES) + 1) * STEP_BYTES;
    const at = this.#spare.findLastIndex(({ byteLength }) => byteLength === size);
    const [spare] = at < 0 ? [] : this.#spare.splice(at, 1);
    this.#spareBytes -= spare?.byteLength ?? 0;
    const buffer = spare ?? new ArrayBuffer(size);
    this.#lent.add(buffer);
    return new Uint8Array(buffer, 0, length);
  }

  /** Whether these bytes are a part of an array from {@link BufferPool.take}. */
  owns({ buffer }: Uint8Array): boolean {
    return this.#lent.has(buffer);
  }

  /** Give an array back. All views of it are empty afterwards, so they never show another chunk. Other arrays are ignored. */
  giveBack({ buffer }: Uint8Array): void {
    if (!this.#lent.delete(buffer) || !(buffer instanceof ArrayBuffer)) return;
    this.#spareBytes += buffer.byteLength;
    this.#spare.push(buffer.transfer());
    this.#shrinkTo(MAX_SPARE_BYTES);
  }

  /** Free all unused buffers now. */
  clear(): void {
    this.#shrinkTo(0);
  }

  #shrinkTo(bytes: number): void {
    while (this.#spareBytes > bytes) {
      const oldest = this.#spare.shift();
      if (oldest === undefined) return;
      this.#spareBytes -= oldest.byteLength;
      oldest.transfer(0);
    }
  }
}
