/** The key that identifies a user, in a file that only its owner can read. */
import { mkdir, readFile, rm, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { createFile } from '../../lib/disk/index.ts';
import { generateIdentity, MalformedKeyError, parseIdentity } from '../../network/membership/index.ts';
import { failed, fileReason } from '../errors.ts';
import type { ClientIo } from '../io.ts';

/** A user's key, in libp2p protobuf form. */
export interface UserIdentity {
  readonly key: Uint8Array;
  readonly peerId: string;
  readonly file: string;
  /** Whether it was just created. */
  readonly isNew: boolean;
}

/** Path of the key file: the one given with --identity, or the default. */
export const identityFile = (given: string | undefined, { env, folder }: Pick<ClientIo, 'env' | 'folder'>): string =>
  given === undefined
    ? join(env.XDG_CONFIG_HOME ?? join(env.HOME ?? homedir(), '.config'), 'murmuration', 'user.key')
    : resolve(folder, given);

/** Reads the key, or creates one if the file is missing. @throws CommandError */
export async function userIdentity(file: string): Promise<UserIdentity> {
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    const { key, peerId } = await generateIdentity();
    await createFile(file, key, 0o600);
    return { key, peerId, file, isNew: true };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return readIdentity(file);
    throw failed(`The key cannot be written to ${file}: ${fileReason(error)}.`, 'Choose another file with --identity.');
  }
}

/** Deletes a key that was just created and not used. */
export const discardIdentity = ({ file }: UserIdentity): Promise<void> => rm(file, { force: true });

/** Reads the key. @throws CommandError if it is missing, malformed or readable by others */
export async function readIdentity(file: string): Promise<UserIdentity> {
  let key: Uint8Array;
  try {
    const { mode } = await stat(file);
    if ((mode & 0o077) !== 0) {
      throw failed(`The key in ${file} can be read by other users.`, `Restrict access: chmod 600 ${file}`);
    }
    key = new Uint8Array(await readFile(file));
  } catch (error) {
    if (error instanceof Error && !('code' in error)) throw error;
    throw failed(`The key in ${file} cannot be read: ${fileReason(error)}.`, 'Choose another file with --identity.');
  }
  try {
    return { key, peerId: parseIdentity(key).peerId, file, isNew: false };
  } catch (error) {
    if (!(error instanceof MalformedKeyError)) throw error;
    throw failed(
      `The file ${file} is not a valid key: ${error.reason}.`,
      'Choose another file with --identity, or delete this one.',
    );
  }
}
