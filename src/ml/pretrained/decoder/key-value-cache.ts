import { free } from '../../../lib/base/index.ts';
import type { Tensor } from '../../graph/index.ts';
import { cacheNames, type Heads } from './attention.ts';
import { tokenBytes } from './steps/page-pool.ts';
import type { SequenceCache } from './steps/types.ts';

/** The cache grows by this many slots. Unused ones are masked, so that it need not be copied for each token. */
const GROWTH = 32;
const slotsFor = (tokens: number): number => Math.ceil(tokens / GROWTH) * GROWTH;

/** For each of `rows`, the slots lie one after the other, with `width` numbers in each. */
interface Part {
  readonly name: string;
  readonly rows: number;
  readonly width: number;
  readonly shape: (slots: number) => readonly number[];
  data: Float32Array<ArrayBuffer>;
}

/** A cache that is fed to `cachedGraph`. */
export interface FedCache extends SequenceCache {
  /** The tokens that its feeds have room for. */
  readonly slots: number;
  bytesFor(tokens: number): number;
  feeds(): Readonly<Record<string, Tensor>>;
  append(outputs: Readonly<Record<string, Tensor>>, tokens: number): void;
}

/** The keys and values of one sequence in some layers, as the inputs of `cachedGraph`. */
export class KeyValueCache implements FedCache {
  #length = 0;
  #slots = 0;
  readonly #parts: readonly Part[];
  readonly #heads: Heads;
  readonly #layers: readonly number[];

  constructor(all: Heads, layers: readonly number[]) {
    this.#heads = all;
    this.#layers = layers;
    const { keys: heads, size } = all;
    const room = () => new Float32Array(0);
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

  get bytes(): number {
    return this.bytesFor(this.#length);
  }

  bytesFor(tokens: number): number {
    return slotsFor(tokens) * tokenBytes(this.#heads, this.#layers.length);
  }

  truncate(tokens: number): void {
    this.#copyFrom(this, Math.min(tokens, this.#length));
  }

  fork(tokens: number): KeyValueCache {
    const copy = new KeyValueCache(this.#heads, this.#layers);
    copy.#copyFrom(this, Math.min(tokens, this.#length));
    return copy;
  }

  free(): void {
    this.truncate(0);
  }

  feeds(): Readonly<Record<string, Tensor>> {
    return Object.fromEntries(this.#parts.map(({ name, shape, data }) => [name, { shape: shape(this.#slots), data }]));
  }

  /** Takes the keys and values of new tokens from the outputs of a graph, which cannot be used afterwards. */
  append(outputs: Readonly<Record<string, Tensor>>, tokens: number): void {
    if (this.#length + tokens > this.#slots) this.#copyFrom(this, this.#length, slotsFor(this.#length + tokens));
    for (const { name, rows, width, data } of this.#parts) {
      const added = outputs[name]?.data;
      if (added === undefined) throw new TypeError(`the output ${name} is missing`);
      const count = tokens * width;
      for (let row = 0; row < rows; row++) {
        const start = (row * this.#slots + this.#length) * width;
        for (let at = 0; at < count; at++) data[start + at] = added[row * count + at] ?? 0;
      }
      // This frees them now. After a long prompt, as much garbage as the cache itself would wait for the collector.
      if (tokens > 1) free(added);
    }
    this.#length += tokens;
  }

  /** Replaces its content by the first tokens of a cache, which may be itself. */
  #copyFrom(source: KeyValueCache, tokens: number, slots = slotsFor(tokens)): void {
    if (source === this && tokens === this.#length && slots === this.#slots) return;
    this.#parts.forEach((part, index) => {
      const { rows, width, data } = source.#parts[index] ?? part;
      const copy = new Float32Array(rows * slots * width);
      for (let row = 0; row < rows; row++) {
        const start = row * source.#slots * width;
        copy.set(data.subarray(start, start + tokens * width), row * slots * width);
      }
      part.data.buffer.transfer(0);
      part.data = copy;
    });
    this.#length = tokens;
    this.#slots = slots;
  }
}
