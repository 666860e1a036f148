import { createHash } from 'node:crypto';
import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { sizeText } from '../files/limits.ts';
import { ScratchFile } from '../files/scratch-file.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import type { RawExamples } from './types.ts';

/** The shape of a record in the table of digests: the bytes of a SHA-256. */
export const DIGEST_SHAPE = [32] as const;

export const digestOfExample = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest();

/** Keeps texts or image files on the scratch volume, so that they can be read in any order. */
export class ExampleStore {
  readonly #name: SafeText;
  readonly #maxBytes: number;
  readonly #file: ScratchFile;
  /** Where each example ends. It starts with the length of its place in two bytes, and that place. */
  readonly #ends: number[] = [];

  /** @param name of the data file, for messages */
  constructor(name: SafeText, { scratch, limits }: ReadContext) {
    this.#name = name;
    this.#maxBytes = limits.scratchBytes;
    this.#file = new ScratchFile(scratch, name);
  }

  /** @param place where the user finds it in the data file, such as `Row 7` @throws DataError if there is no space */
  add(content: Uint8Array, place: SafeText): void {
    const shown = Buffer.from(place.slice(0, 200));
    if (this.#file.size + content.length > this.#maxBytes) {
      throw new DataError(
        'DataTooLarge',
        safe`${this.#name} has more than ${sizeText(this.#maxBytes)} of texts or images, the limit. Use fewer of them.`,
      );
    }
    this.#file.append(Buffer.concat([Uint8Array.of(shown.length & 0xff, shown.length >> 8), shown, content]));
    this.#ends.push(this.#file.size);
  }

  /** @param digests has a row for each example that was added */
  finish(digests: Dataset, kind: 'text' | 'image'): RawExamples {
    const { rows, labels, classes, schema, notes, totalNote } = digests;
    return {
      rows,
      labels,
      classes,
      schema,
      notes,
      totalNote,
      digests,
      read: async (row) => {
        const { content } = this.#at(row);
        return kind === 'text' ? content.toString() : content;
      },
      placeOf: (row) => safe`${this.#at(row).place} ${kind === 'text' ? 'of' : 'in'} ${this.#name}`,
      close: () => {
        this.discard();
        digests.close();
      },
    };
  }

  discard(): void {
    this.#file.close();
  }

  #at(row: number): { readonly place: SafeText; readonly content: Buffer } {
    const [start, end] = [this.#ends[row - 1] ?? 0, this.#ends[row]];
    if (end === undefined) throw new RangeError(`${this.#name} has no example ${row}.`);
    const bytes = Buffer.alloc(end - start);
    this.#file.read(bytes, start);
    const split = 2 + bytes.readUInt16LE();
    return { place: notData(bytes.toString('utf8', 2, split)), content: bytes.subarray(split) };
  }
}
