import type { Tensor } from '../../graph/index.ts';
import { cacheNames, type Heads } from './attention.ts';

/** The cache grows by this many slots. Unused ones are masked, so that it need not be copied for each token. */
const GROWTH = 32;
const slotsFor = (tokens: number): number => Math.ceil(tokens / GROWTH) * GROWTH;

/** For each of `rows`, the slots lie one after the other, with `width` numbers in each. */
interface Part {
  readonly name: string;
  readonly rows: number;
  readonly width: number;
  readonly shape: (slots: number) => readonly number[];
  /** Has room for all slots that the sequence can need. Those in use come first. */
  readonly data: Float32Array;
}

/** The keys and values of one sequence in some layers. */
export class KeyValueCache {
  #length = 0;
  #slots = 0;
  readonly #parts: readonly Part[];

  /** @param maxTokens the operating system provides their memory only when it is used */
  constructor({ keys: heads, size }: Heads, layers: readonly number[], maxTokens: number) {
    const room = () => new Float32Array(heads * size * slotsFor(maxTokens));
    this.#parts = layers.map(cacheNames).flatMap(({ keys, values }): Part[] => [
      { name: keys, rows: heads * size, width: 1, shape: (slots) => [1, heads, size, slots], data: room() },
      { name: values, rows: heads, width: size, shape: (slots) => [1, heads, slots, size], data: room() },
    ]);
  }

  /** The number of tokens. */
  get length(): number {
    return this.#length;
  }

  get slots(): number {
    return this.#slots;
  }

  feeds(): Readonly<Record<string, Tensor>> {
    return Object.fromEntries(
      this.#parts.map(({ name, rows, width, shape, data }) => [
        name,
        { shape: shape(this.#slots), data: data.subarray(0, rows * this.#slots * width) },
      ]),
    );
  }

  /** Takes the keys and values of new tokens from the outputs of a graph, which cannot be used afterwards. */
  append(outputs: Readonly<Record<string, Tensor>>, tokens: number): void {
    if (this.#length + tokens > this.#slots) this.#grow(slotsFor(this.#length + tokens));
    for (const { name, rows, width, data } of this.#parts) {
      const added = outputs[name]?.data;
      if (added === undefined) throw new TypeError(`the output ${name} is missing`);
      const count = tokens * width;
      for (let row = 0; row < rows; row++) {
        const start = (row * this.#slots + this.#length) * width;
        for (let at = 0; at < count; at++) data[start + at] = added[row * count + at] ?? 0;
      }
      // This frees them now. After a long prompt, as much garbage as the cache itself would wait for the collector.
      if (tokens > 1 && added.buffer instanceof ArrayBuffer) added.buffer.transfer(0);
    }
    this.#length += tokens;
  }

  /** Moves the rows apart in place, because copies would wait for the garbage collector. */
  #grow(slots: number): void {
    for (const { rows, width, data } of this.#parts) {
      const [before, after] = [this.#slots * width, slots * width];
      for (let row = rows - 1; row >= 0; row--) {
        data.copyWithin(row * after, row * before, (row + 1) * before);
        data.fill(0, row * after + before, (row + 1) * after);
      }
    }
    this.#slots = slots;
  }
}
