/** Reads a column of a Parquet file page by page. A whole row group can be larger than the heap. */
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib';
import type { ColumnMetaData, SchemaElement } from 'hyparquet';
import { parquetHeader } from 'hyparquet/src/column.js';
import { decompressPage } from 'hyparquet/src/datapage.js';
import { DataError } from '../errors.ts';
import { type ByteSource, unpackedTooLarge } from '../files/byte-source.ts';
import { safe } from '../safe-text.ts';
import type { Value } from '../typed/typed-table.ts';
import { readerOf, skipStruct } from './bounds.ts';
import { decodeRuns, decodeValues, type Encoding, isBoxed, shortest } from './values.ts';

/** A column of single values, or of lists of them. */
export interface Leaf {
  readonly element: SchemaElement;
  /** The definition level of a value that is not null. */
  readonly defined: number;
  /** For lists: the definition level from which a list has an item. */
  readonly listed: number | undefined;
  /** For lists: how many are nested. Default: 1. */
  readonly depth?: number;
  /** Whether its values are bytes, and not texts. */
  readonly isBinary?: boolean;
}

const mebibyte = 1024 * 1024;
/** For the current pages and the dictionaries of all columns. */
const MAX_HELD_BYTES = 192 * mebibyte;
const MAX_PAGE_BYTES = 64 * mebibyte;
/** Decoding takes about 150 bytes of heap for each. */
const MAX_BOXED_VALUES = 600_000;
/** Headers are short, unless their statistics have long texts. */
const HEADER_BYTES = [256, 256 * 1024] as const;
/** Each page counts as this many unpacked bytes at least, because it takes time even if it is empty. */
const MIN_PAGE_BYTES = 512;

const COMPRESSORS = {
  GZIP: (bytes: Uint8Array, size: number) => gunzipSync(bytes, { maxOutputLength: size }),
  ZSTD: (bytes: Uint8Array, size: number) => zstdDecompressSync(bytes, { maxOutputLength: size }),
  BROTLI: (bytes: Uint8Array, size: number) => brotliDecompressSync(bytes, { maxOutputLength: size }),
};
export const CODECS: readonly string[] = ['UNCOMPRESSED', 'SNAPPY', ...Object.keys(COMPRESSORS)];

/** What the columns have used in one pass over a file, in bytes. */
export interface Usage {
  readonly maxUnpacked: number;
  unpacked: number;
  held: number;
}

type Header = ReturnType<typeof parquetHeader>;
const NONE = new Uint8Array(0);

/** Reads the values of one column in one row group. Its methods throw a DataError for limits, and other errors for damage. */
export class ColumnReader {
  readonly #source: ByteSource;
  readonly #leaf: Leaf;
  readonly #codec: ColumnMetaData['codec'];
  readonly #usage: Usage;
  #offset: number;
  /** Number of values, including nulls, in the pages that were not read yet. */
  #left: number;
  #dictionary: ArrayLike<Value> = [];
  #pageBytes = 0;
  #count = 0;
  #repetitions: ArrayLike<number> = NONE;
  #definitions: ArrayLike<number> = NONE;
  #values: ArrayLike<Value> = [];
  #indexes: ArrayLike<number> | undefined;
  #at = 0;
  #valueAt = 0;

  constructor(source: ByteSource, leaf: Leaf, chunk: ColumnMetaData, usage: Usage) {
    this.#source = source;
    this.#leaf = leaf;
    this.#codec = chunk.codec;
    this.#usage = usage;
    this.#offset = Number(chunk.dictionary_page_offset || chunk.data_page_offset);
    this.#left = Number(chunk.num_values);
  }

  /** The value of the next row. */
  value(): Value {
    if (!this.#hasMore()) throw new Error('a column has fewer rows than the file');
    if ((this.#definitions[this.#at++] ?? 0) < this.#leaf.defined) return null;
    const at = this.#valueAt++;
    const value = this.#indexes === undefined ? this.#values[at] : this.#dictionary[this.#indexes[at] ?? -1];
    if (value === undefined) throw new Error('a page lacks a value');
    return this.#leaf.element.type === 'FLOAT' && typeof value === 'number' ? shortest(value) : value;
  }

  /** The list of the next row, which is empty for null. It ends after `maxLength` items. */
  list(maxLength: number): Value[] {
    const isEmpty = this.#hasMore() && (this.#definitions[this.#at] ?? 0) < (this.#leaf.listed ?? 0);
    const items = [this.value()];
    while (items.length < maxLength && this.#hasMore() && this.#repetitions[this.#at] === 1) items.push(this.value());
    return isEmpty ? [] : items;
  }

  /** The levels of the next value; 0 at the end. */
  nextLevels(): { readonly repetition: number; readonly definition: number } {
    if (!this.#hasMore()) return { repetition: 0, definition: 0 };
    return { repetition: this.#repetitions[this.#at] ?? 0, definition: this.#definitions[this.#at] ?? 0 };
  }

  #hasMore(): boolean {
    while (this.#at >= this.#count && this.#left > 0) this.#readPage();
    return this.#at < this.#count;
  }

  #readPage(): void {
    const header = this.#readHeader();
    const { compressed_page_size: stored, uncompressed_page_size: size } = header;
    const page = header.dictionary_page_header ?? header.data_page_header ?? header.data_page_header_v2;
    if (page === undefined || ![stored, size, page.num_values].every((one) => Number.isInteger(one) && one >= 0)) {
      throw new Error('a page has an invalid header');
    }
    const { num_values: count, encoding } = page;
    const isDictionary = page === header.dictionary_page_header;
    if (!isDictionary && count > this.#left) throw new Error('a page has more values than its column');
    const isIndexed = !isDictionary && encoding.endsWith('_DICTIONARY');
    this.#reserve(Math.max(size, stored), count, isIndexed, isDictionary);
    const bytes = this.#source.read(this.#offset, stored);
    this.#offset += stored;
    if (isDictionary)
      this.#dictionary = decodeValues(
        this.#unpack(bytes, size),
        'PLAIN',
        count,
        this.#leaf.element,
        this.#leaf.isBinary,
      );
    else this.#decode(this.#sections(header, bytes), encoding, count);
  }

  #readHeader(): Header {
    for (const length of HEADER_BYTES) {
      const reader = readerOf(this.#source.read(this.#offset, length));
      try {
        skipStruct(reader);
      } catch (error) {
        if (error instanceof RangeError) continue;
        throw error;
      }
      this.#offset += reader.offset;
      return parquetHeader({ ...reader, offset: 0 });
    }
    throw new Error('the header of a page has no end');
  }

  #reserve(size: number, count: number, isIndexed: boolean, isDictionary: boolean): void {
    const { name } = this.#source;
    const usage = this.#usage;
    const hasObjects = !isIndexed && isBoxed(this.#leaf.element);
    const perValue = isIndexed ? (this.#dictionary.length > 256 ? 5 : 2) : hasObjects ? 64 : 10;
    const bytes = (isIndexed ? 0 : size) + count * perValue;
    usage.unpacked += Math.max(MIN_PAGE_BYTES, size);
    usage.held += bytes - (isDictionary ? 0 : this.#pageBytes);
    if (!isDictionary) this.#pageBytes = bytes;
    if (usage.unpacked > usage.maxUnpacked) throw unpackedTooLarge(name, usage.maxUnpacked);
    if (size <= MAX_PAGE_BYTES && usage.held <= MAX_HELD_BYTES && !(hasObjects && count > MAX_BOXED_VALUES)) return;
    throw new DataError(
      'DataTooLarge',
      safe`The pages of ${name} do not fit into memory. Save it with smaller row groups, for example with pandas: to_parquet(..., row_group_size=10000).`,
    );
  }

  #unpack(bytes: Uint8Array, size: number): Uint8Array {
    return size === 0 ? NONE : decompressPage(bytes, size, this.#codec, COMPRESSORS);
  }

  /** Splits a page into repetition levels, definition levels and values. */
  #sections({ data_page_header_v2: second, uncompressed_page_size: size }: Header, bytes: Uint8Array): Sections {
    if (second !== undefined) {
      const middle = second.repetition_levels_byte_length;
      const end = middle + second.definition_levels_byte_length;
      if (!(middle >= 0 && end >= middle && end <= size)) throw new Error('a page has an invalid header');
      const values =
        second.is_compressed === false ? bytes.subarray(end) : this.#unpack(bytes.subarray(end), size - end);
      return [bytes.subarray(0, middle), bytes.subarray(middle, end), values];
    }
    let rest = this.#unpack(bytes, size);
    const levels = (): Uint8Array => {
      const end = 4 + readerOf(rest).view.getUint32(0, true);
      const section = rest.subarray(4, end);
      rest = rest.subarray(end);
      return section;
    };
    return [this.#leaf.listed === undefined ? NONE : levels(), this.#leaf.defined === 0 ? NONE : levels(), rest];
  }

  #decode([repetitions, definitions, values]: Sections, encoding: Encoding, count: number): void {
    const { element, defined, listed, depth = 1 } = this.#leaf;
    const levels = decodeRuns(definitions, 32 - Math.clz32(defined), count);
    let present = 0;
    for (const level of levels) if (level >= defined) present++;
    const isIndexed = encoding.endsWith('_DICTIONARY');
    this.#definitions = levels;
    this.#repetitions = listed === undefined ? NONE : decodeRuns(repetitions, 32 - Math.clz32(depth), count);
    this.#indexes = isIndexed ? decodeRuns(values.subarray(1), values[0] ?? 0, present) : undefined;
    this.#values = isIndexed ? [] : decodeValues(values, encoding, present, element, this.#leaf.isBinary);
    this.#left -= count;
    [this.#count, this.#at, this.#valueAt] = [count, 0, 0];
  }
}

type Sections = readonly [repetitions: Uint8Array, definitions: Uint8Array, values: Uint8Array];
