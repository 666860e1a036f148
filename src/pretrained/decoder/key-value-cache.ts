import type { Tensor } from '../../graph/index.ts';
import { cacheNames, type Heads } from './attention.ts';

/** The cache grows by this many slots. Unused ones are masked, so that it need not be copied for each token. */
const GROWTH = 32;

/** For each of `rows`, the slots lie one after the other, with `width` numbers in each. */
interface Part {
  readonly name: string;
  readonly rows: number;
  readonly width: number;
  readonly shape: (slots: number) => readonly number[];
  data: Float32Array;
}

/** The keys and values of one sequence in some layers. */
export class KeyValueCache {
  #length = 0;
  #slots = 0;
  readonly #parts: readonly Part[];

  constructor({ keys: heads, size }: Heads, layers: readonly number[]) {
    const data = new Float32Array();
    this.#parts = layers.map(cacheNames).flatMap(({ keys, values }): Part[] => [
      { name: keys, rows: heads * size, width: 1, shape: (slots) => [1, heads, size, slots], data },
      { name: values, rows: heads, width: size, shape: (slots) => [1, heads, slots, size], data },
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
    return Object.fromEntries(this.#parts.map(({ name, shape, data }) => [name, { shape: shape(this.#slots), data }]));
  }

  /** Takes the keys and values of new tokens from the outputs of a graph. */
  append(outputs: Readonly<Record<string, Tensor>>, tokens: number): void {
    if (this.#length + tokens > this.#slots) this.#grow(Math.ceil((this.#length + tokens) / GROWTH) * GROWTH);
    for (const { name, rows, width, data } of this.#parts) {
      const added = outputs[name]?.data;
      if (added === undefined) throw new TypeError(`the output ${name} is missing`);
      const count = tokens * width;
      for (let row = 0; row < rows; row++) {
        const start = (row * this.#slots + this.#length) * width;
        for (let at = 0; at < count; at++) data[start + at] = added[row * count + at] ?? 0;
      }
    }
    this.#length += tokens;
  }

  #grow(slots: number): void {
    for (const part of this.#parts) {
      const { rows, width, data } = part;
      const before = this.#slots * width;
      part.data = new Float32Array(rows * slots * width);
      for (let row = 0; row < rows; row++)
        part.data.set(data.subarray(row * before, (row + 1) * before), row * slots * width);
    }
    this.#slots = slots;
  }
}
