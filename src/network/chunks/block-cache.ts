/** A view of less than this share of its buffer is copied, because it would keep the whole buffer in memory. */
const MIN_SHARE = 0.75;

/** Keeps recently used blocks in memory, by name. The least recently used ones are dropped when there is no room. */
export class BlockCache {
  readonly #maxBytes: number;
  /** Least recently used first. */
  readonly #blocks = new Map<string, Uint8Array>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Memory that the blocks use. */
  get bytes(): number {
    return this.#bytes;
  }

  get(name: string): Uint8Array | undefined {
    const block = this.#blocks.get(name);
    if (block === undefined) return undefined;
    this.#blocks.delete(name);
    this.#blocks.set(name, block);
    return block;
  }

  /** Keep a block. Its bytes must not be changed afterwards. */
  set(name: string, bytes: Uint8Array): void {
    this.delete(name);
    if (bytes.byteLength > this.#maxBytes) return;
    const { buffer, byteOffset, byteLength } =
      bytes.byteLength < MIN_SHARE * bytes.buffer.byteLength ? new Uint8Array(bytes) : bytes;
    const block = Buffer.from(buffer, byteOffset, byteLength); // the disk gives Buffers too
    this.#blocks.set(name, block);
    this.#bytes += block.buffer.byteLength;
    for (const oldest of this.#blocks.keys()) {
      if (this.#bytes <= this.#maxBytes) return;
      this.delete(oldest);
    }
  }

  delete(name: string): void {
    const block = this.#blocks.get(name);
    if (block === undefined) return;
    this.#blocks.delete(name);
    this.#bytes -= block.buffer.byteLength;
  }

  clear(): void {
    this.#blocks.clear();
    this.#bytes = 0;
  }
}
