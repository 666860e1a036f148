import { resolve } from 'node:path';
import { failed, fileReason } from '../../client/errors.ts';
import { createFile } from '../../disk/index.ts';
import type { Io } from '../io.ts';

/**
 * Writes a file that only its owner can read, and never overwrites one. `-` is the standard output.
 * @returns the path, or undefined for the standard output
 */
export async function writeKeyFile(file: string, text: string, io: Io, what = 'key'): Promise<string | undefined> {
  if (file === '-') {
    io.out.write(text);
    return undefined;
  }
  const path = resolve(io.folder, file);
  try {
    await createFile(path, text, 0o600);
  } catch (error) {
    throw failed(
      `The ${what} could not be written to ${path}: ${fileReason(error)}.`,
      'Choose a file that does not exist yet, in a folder that you can write to.',
    );
  }
  return path;
}
