/** Passwords of key files. They come from a file or a prompt, never from a flag's value, which every user of the machine can see. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import type { Io } from '../io.ts';

export interface PasswordFlags {
  readonly passwordFile?: string;
}

/** The password of an existing key file. @throws CommandError */
export async function oldPassword({ passwordFile }: PasswordFlags, io: Io): Promise<string> {
  return passwordFile === undefined ? ask('Password of the key file: ', io) : fromFile(passwordFile, io);
}

/** The password for a new key file. It is asked for twice. @throws CommandError */
export async function newPassword({ passwordFile }: PasswordFlags, io: Io): Promise<string> {
  const password =
    passwordFile === undefined ? await ask('Password for the key file: ', io) : await fromFile(passwordFile, io);
  if (password === '') throw usageError('The password is empty.', 'Choose a password, or another --format.');
  if (passwordFile === undefined && (await ask('Repeat the password: ', io)) !== password) {
    throw failed('The two passwords differ.', 'Run the command again.');
  }
  return password;
}

async function ask(question: string, io: Io): Promise<string> {
  if (io.askHidden === undefined) {
    throw usageError(
      'The key file needs a password, and there is no terminal to ask for it.',
      'Use --password-file FILE.',
    );
  }
  return io.askHidden(question);
}

/** The first line of the file. */
async function fromFile(file: string, io: Io): Promise<string> {
  try {
    const text = file === '-' ? await io.readInput() : await readFile(resolve(io.folder, file), 'utf8');
    return text.split(/\r?\n/, 1)[0] ?? '';
  } catch (error) {
    throw usageError(`The password file ${file} cannot be read: ${fileReason(error)}.`, 'Check --password-file.');
  }
}
