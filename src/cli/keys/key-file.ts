import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { failed, fileReason } from '../../client/errors.ts';
import type { Io } from '../io.ts';

/**
 * Writes a file that only its owner can read, and never overwrites one. `-` is the standard output.
 * @returns the path, or undefined for the standard output
 */
export async function writeKeyFile(file: string, text: string, io: Io): Promise<string | undefined> {
  if (file === '-') {
    io.out.write(text);
    return undefined;
  }
  const path = resolve(io.folder, file);
  try {
    await writeFile(path, text, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    throw failed(
      `The key could not be written to ${path}: ${fileReason(error)}.`,
      'Choose a file that does not exist yet, in a folder that you can write to.',
    );
  }
  return path;
}
