/** Keeps the words of a table's texts beside its features, until their effects are fitted. */
import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { ScratchFile } from '../files/scratch-file.ts';
import { type SafeText, safe } from '../safe-text.ts';

const BYTES_PER_WORD = Uint16Array.BYTES_PER_ELEMENT;
/** Places of words have 32 bits. */
const MAX_STORED_WORDS = 2 ** 32 - 1;
const INITIAL_LENGTH = 1024;

/** Holds one list for each text of each row. When the memory for them is full, they are moved to the scratch volume. */
export class WordLists {
  readonly #file: SafeText;
  readonly #textsPerRow: number;
  readonly #context: ReadContext;
  /** The words that follow those on the scratch volume. */
  #recent = new Uint16Array(INITIAL_LENGTH);
  /** List i has the words from `starts[i]` up to `starts[i + 1]`. */
  #starts = new Uint32Array(INITIAL_LENGTH);
  #lists = 0;
  #words = 0;
  #wordsOnDisk = 0;
  #scratch: ScratchFile | undefined;

  /** @param file its name, for messages */
  constructor(file: SafeText, textsPerRow: number, context: ReadContext) {
    this.#file = file;
    this.#textsPerRow = textsPerRow;
    this.#context = context;
  }

  /** Adds the next text of a row. @throws DataError if the texts are too long, or the scratch volume is full */
  add(words: readonly number[]): void {
    const { memoryBytes, scratchBytes } = this.#context.limits;
    if (this.#words + words.length > Math.min(MAX_STORED_WORDS, scratchBytes / BYTES_PER_WORD))
      throw new DataError(
        'DataTooLarge',
        safe`The columns of data.words in ${this.#file} are too long. Use fewer rows.`,
      );
    if ((this.#words - this.#wordsOnDisk + words.length) * BYTES_PER_WORD > memoryBytes / 2) this.#moveToDisk();
    const at = this.#words - this.#wordsOnDisk;
    while (at + words.length > this.#recent.length) this.#recent = new Uint16Array(doubled(this.#recent));
    if (this.#lists + 1 === this.#starts.length) this.#starts = new Uint32Array(doubled(this.#starts));
    this.#recent.set(words, at);
    this.#words += words.length;
    this.#starts[++this.#lists] = this.#words;
  }

  /** The table whose rows have these texts. Closing it frees them too. */
  attachTo(table: Dataset): Dataset {
    return {
      ...table,
      wordsAt: (row, text) => this.#read(row * this.#textsPerRow + text),
      close: () => {
        table.close();
        this.discard();
      },
    };
  }

  discard(): void {
    this.#scratch?.close();
  }

  #read(list: number): Uint16Array {
    const [start, end] = [this.#starts[list] as number, this.#starts[list + 1] as number];
    if (start >= this.#wordsOnDisk) return this.#recent.subarray(start - this.#wordsOnDisk, end - this.#wordsOnDisk);
    const words = new Uint16Array(end - start);
    this.#scratch?.read(new Uint8Array(words.buffer), start * BYTES_PER_WORD);
    return words;
  }

  #moveToDisk(): void {
    this.#scratch ??= new ScratchFile(this.#context.scratch, this.#file);
    this.#scratch.append(new Uint8Array(this.#recent.buffer, 0, (this.#words - this.#wordsOnDisk) * BYTES_PER_WORD));
    this.#wordsOnDisk = this.#words;
  }
}

/** Moves the values into a buffer of twice the size. */
const doubled = ({ buffer }: { readonly buffer: ArrayBuffer }): ArrayBuffer => buffer.transfer(2 * buffer.byteLength);
