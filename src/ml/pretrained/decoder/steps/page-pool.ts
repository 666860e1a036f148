import { FLOAT_BYTES, type Tensor } from '../../../graph/index.ts';
import type { Heads } from '../attention.ts';

export const PAGE_TOKENS = 32;

const MAX_FLOAT16 = 65_504;
const ARRAYS = { float32: Float32Array, float16: Float16Array } as const;

/** How keys and values are stored. */
export type CacheType = keyof typeof ARRAYS;
type Floats = Float32Array | Float16Array;

/** The size of one token's keys and values in so many layers. */
export const tokenBytes = ({ keys, size }: Heads, layers: number, type: CacheType = 'float32'): number =>
  2 * layers * keys * size * FLOAT_BYTES[type];

export const pagesFor = (tokens: number): number => Math.ceil(tokens / PAGE_TOKENS);

/** Only the pool changes these fields. */
export interface Page {
  /** Its place in the pool, which may change when another page is released. */
  index: number;
  users: number;
}

/** The memory of all key-value caches of a stepper. It has no gaps, so what is released returns to the operating system. */
export class PagePool {
  /** A page is [blocks, PAGE_TOKENS, size]. Each layer has a block for each head of the keys, and then of the values. */
  readonly blocks: number;
  readonly pageBytes: number;
  readonly #size: number;
  readonly #type: CacheType;
  readonly #buffer: ArrayBuffer;
  readonly #pages: Page[] = [];

  /** @param maxBytes only addresses are reserved for them */
  constructor(heads: Heads, layers: number, maxBytes: number, type: CacheType = 'float32') {
    this.blocks = 2 * layers * heads.keys;
    this.pageBytes = PAGE_TOKENS * tokenBytes(heads, layers, type);
    this.#type = type;
    this.#size = heads.size;
    this.#buffer = new ArrayBuffer(0, { maxByteLength: maxBytes });
  }

  /** A row for each head of each token. It is valid until a page is taken or released. */
  get tensor(): Tensor<Floats> {
    const data = this.#view(0, this.#pages.length);
    return { shape: [this.#pages.length * this.blocks * PAGE_TOKENS, this.#size], data };
  }

  /** A page of zeros. @throws RangeError beyond `maxBytes` */
  take(): Page {
    const page = { index: this.#pages.length, users: 1 };
    this.#buffer.resize((page.index + 1) * this.pageBytes);
    this.#pages.push(page);
    return page;
  }

  share(page: Page): Page {
    page.users += 1;
    return page;
  }

  /** Exchanges a page for one with the same content that has no other user. */
  own(page: Page): Page {
    if (page.users === 1) return page;
    const copy = this.take();
    this.#dataOf(copy).set(this.#dataOf(page));
    page.users -= 1;
    return copy;
  }

  release(pages: readonly Page[]): void {
    // From the end, so that none of them is moved first.
    for (const page of pages.toSorted((a, b) => b.index - a.index)) {
      page.users -= 1;
      if (page.users > 0) continue;
      const last = this.#pages.pop();
      if (last === undefined || last === page) continue;
      this.#dataOf(page).set(this.#dataOf(last));
      last.index = page.index;
      this.#pages[last.index] = last;
    }
    this.#buffer.resize(this.#pages.length * this.pageBytes);
  }

  /** @param token its keys and values, [blocks, size] @throws RangeError if one is too large for the type of the pool */
  write(page: Page, slot: number, token: Float32Array): void {
    if (this.#type === 'float16') checkFloat16(token);
    const [data, size] = [this.#dataOf(page), this.#size];
    for (let block = 0; block < this.blocks; block++)
      data.set(token.subarray(block * size, (block + 1) * size), (block * PAGE_TOKENS + slot) * size);
  }

  #dataOf({ index }: Page): Floats {
    return this.#view(index, 1);
  }

  #view(firstPage: number, pages: number): Floats {
    const length = (pages * this.pageBytes) / FLOAT_BYTES[this.#type];
    return new ARRAYS[this.#type](this.#buffer, firstPage * this.pageBytes, length);
  }
}

function checkFloat16(values: Float32Array): void {
  for (let at = 0; at < values.length; at++)
    if (Math.abs(values[at] ?? 0) > MAX_FLOAT16)
      throw new RangeError(
        `A key or value of this model is above ${MAX_FLOAT16}, and does not fit the 16-bit cache of a quantized model. Serve it without quantization.`,
      );
}
