import { rename, rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { failed, fileReason } from '../../client/errors.ts';
import { createFile } from '../../lib/disk/index.ts';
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

/** Replaces such a file. After a crash, it has its old or its new text. */
export async function replaceKeyFile(file: string, text: string, io: Io, what: string): Promise<void> {
  const path = resolve(io.folder, file);
  const temporary = `${path}.tmp`;
  try {
    await rm(temporary, { force: true });
    await createFile(temporary, text, 0o600);
    await rename(temporary, path);
  } catch (error) {
    throw failed(
      `The ${what} ${path} could not be updated: ${fileReason(error)}.`,
      'Move it to a folder that you can write to.',
    );
  }
}
