import { closeSync, openSync, unlinkSync } from 'node:fs';
import path from 'node:path';
import { errorMessage } from '../../../lib/base/index.ts';
import { isVolumeFull, writeAtSync } from '../../../lib/disk/index.ts';
import { DataError } from '../errors.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import { readFully } from './byte-source.ts';

/** A temporary file that is unlinked while open, so that its space is freed even if the process is killed. */
export class ScratchFile {
  readonly descriptor: number;
  readonly #folder: string;
  readonly #forFile: SafeText;
  #size = 0;
  #isOpen = true;

  /** @throws DataError if no file can be created in the folder */
  constructor(folder: string, forFile: SafeText) {
    this.#folder = folder;
    this.#forFile = forFile;
    const name = path.join(folder, `table-${process.pid}-${crypto.randomUUID()}`);
    try {
      this.descriptor = openSync(name, 'wx+', 0o600);
      unlinkSync(name);
    } catch (error) {
      throw scratchError(error, folder, forFile);
    }
  }

  get size(): number {
    return this.#size;
  }

  /** @throws DataError if the volume is full */
  append(bytes: Uint8Array): void {
    try {
      writeAtSync(this.descriptor, bytes, this.#size);
      this.#size += bytes.length;
    } catch (error) {
      throw scratchError(error, this.#folder, this.#forFile);
    }
  }

  /** Fills `into` with the bytes at `position`. @throws DataError if they are gone */
  read(into: Uint8Array, position: number): void {
    if (readFully(this.descriptor, into, position) === into.length) return;
    throw new DataError(
      'DataUnreachable',
      safe`The rows of ${this.#forFile} cannot be read from the scratch volume any more. Restart the pod.`,
    );
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    closeSync(this.descriptor);
  }
}

function scratchError(error: unknown, folder: string, file: SafeText): DataError {
  const why = errorMessage(error);
  return isVolumeFull(error)
    ? new DataError(
        'DataTooLarge',
        safe`${notData(folder)} is too small for the rows of ${file}. Use fewer rows, or mount a larger volume there (podTemplate).`,
        { cause: error },
      )
    : new DataError(
        'DataUnreachable',
        safe`The rows of ${file} cannot be written to ${notData(folder)} (${notData(why)}).`,
        {
          cause: error,
        },
      );
}
