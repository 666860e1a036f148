import { untilAborted } from '../../../../../lib/base/index.ts';

/** What one member has for the others in a round. A request waits until its item is there, so that it costs no further round trip. */
export class Board {
  readonly #items = new Map<string, { readonly bytes: Uint8Array; readonly readers: Set<string> }>();
  #changed = Promise.withResolvers<void>();
  #isClosed = false;

  /** The item is dropped when each reader has taken it. */
  post(name: string, bytes: Uint8Array, readers: readonly string[]): void {
    if (!this.#isClosed) this.#items.set(name, { bytes, readers: new Set(readers) });
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  /** No further item will come. */
  close(): void {
    this.#isClosed = true;
    this.#changed.resolve();
  }

  /** Undefined if the item will not come, or is not for this reader. @throws the signal's reason */
  async take(name: string, reader: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    while (!this.#items.has(name) && !this.#isClosed) await untilAborted(this.#changed.promise, signal);
    const item = this.#items.get(name);
    if (!item?.readers.delete(reader)) return undefined;
    if (item.readers.size === 0) this.#items.delete(name);
    return item.bytes;
  }
}
