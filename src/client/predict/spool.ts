import { tmpdir } from 'node:os';
import { DataError, notData, ScratchFile } from '../../ml/data/index.ts';
import { failed, fileReason } from '../errors.ts';

const PART_BYTES = 1024 * 1024;

/** A temporary file on the user's machine, for what does not belong into memory. It has no name, so it ends with the process. */
export class Spool {
  readonly #content: string;
  readonly #file: ScratchFile;

  /** @param content what it will hold, for messages. @throws CommandError */
  constructor(content: string) {
    this.#content = content;
    this.#file = this.#explained(() => new ScratchFile(tmpdir(), notData(content)));
  }

  get descriptor(): number {
    return this.#file.descriptor;
  }

  get size(): number {
    return this.#file.size;
  }

  /** @throws CommandError */
  append(bytes: Uint8Array): void {
    this.#explained(() => this.#file.append(bytes));
  }

  /** All bytes, from the start. */
  *parts(): Generator<Uint8Array> {
    for (let at = 0; at < this.size; at += PART_BYTES) {
      const part = Buffer.allocUnsafe(Math.min(PART_BYTES, this.size - at));
      this.#file.read(part, at);
      yield part;
    }
  }

  close(): void {
    this.#file.close();
  }

  /** The errors of a scratch file give advice for pods. */
  #explained<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      throw failed(
        `A temporary file for ${this.#content} cannot be written in ${tmpdir()}: ${fileReason(error.cause)}.`,
        'Set TMPDIR to a folder with more room that you can write to.',
        error,
      );
    }
  }
}
