/** Reads and writes cards and files of agreements. They come from other owners, so their size is checked before they are read. */
import { createReadStream } from 'node:fs';
import { chmod, realpath, stat, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { decodeText } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { errorCode, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { type Card, decodeCard, type SignedAgreement } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { type ManifestObject, parseManifest } from '../up/manifest.ts';
import {
  type AgreementFile,
  type Answer,
  decodeAgreementFile,
  decodeAnswerOrAgreements,
  decodeInvitation,
  type Invitation,
  MAX_FILE_BYTES,
} from './study/formats.ts';

/** The text of a file of limited size. @throws CommandError */
export async function readText(file: string, { folder }: Pick<Io, 'folder'>): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await buffer(createReadStream(resolve(folder, file), { end: MAX_FILE_BYTES }));
  } catch (error) {
    throw usageError(`${file} cannot be read: ${fileReason(error)}.`, 'Check the name of the file.');
  }
  if (bytes.byteLength <= MAX_FILE_BYTES) return decodeText(bytes);
  throw usageError(`${file} has more than ${MAX_FILE_BYTES} bytes.`, 'Check the name of the file.');
}

async function readAs<T>(decode: (text: string) => T, file: string, io: Io, fix: string): Promise<T> {
  try {
    return decode(await readText(file, io));
  } catch (error) {
    if (error instanceof MalformedError) throw usageError(`${file}: ${error.message}.`, fix);
    throw error;
  }
}

export const readCard = (file: string, io: Io): Promise<Card> =>
  readAs(decodeCard, file, io, 'Use a file that `murmur network init` has written.');

export const readInvitation = (file: string, io: Io): Promise<Invitation> =>
  readAs(decodeInvitation, file, io, 'Use a file that `murmur network invite` has written.');

/** The agreements of some files. Their signatures are not checked yet. */
export async function readAgreements(files: readonly string[], io: Io): Promise<SignedAgreement[]> {
  const fix = 'Use a file that `murmur network propose` or `murmur network accept` has written.';
  const all = await Promise.all(files.map((file) => readAs(decodeAgreementFile, file, io, fix)));
  return all.flatMap(({ agreements }) => agreements);
}

export const readAnswerOrAgreements = (file: string, io: Io): Promise<Answer | AgreementFile> =>
  readAs(
    decodeAnswerOrAgreements,
    file,
    io,
    'Use the answers of `murmur network accept`, or the agreement that you were sent.',
  );

export async function readModels(file: string, io: Io): Promise<readonly ManifestObject[]> {
  const models = parseManifest(await readText(file, io), file).filter(({ kind }) => kind === 'Model');
  if (models.length > 0) return models;
  throw usageError(`${file} has no Model.`, 'Set --model to a YAML file with objects of the kind Model.');
}

/** Writes a file. It replaces only one that `decode` can read, so that a mistyped name destroys nothing else. */
export async function writeOwnFile(
  file: string,
  text: string,
  decode: (text: string) => unknown,
  io: Io,
): Promise<string> {
  const path = resolve(io.folder, file);
  const fix = 'Choose another file with --out.';
  const refuse = (error: unknown): never => {
    throw failed(`${file} cannot be written: ${fileReason(error)}.`, fix);
  };
  const isNew = await writeFile(path, text, { flag: 'wx' }).then(
    () => true,
    (error) => (errorCode(error) === 'EEXIST' ? false : refuse(error)),
  );
  if (isNew) return path;
  try {
    decode(await readText(file, io));
  } catch (error) {
    if (error instanceof MalformedError) throw failed(`${file} exists, and has other content.`, fix);
    throw error;
  }
  // Owners that share a folder read the file while another adds its signature.
  const real = await realpath(path);
  const { mode } = await stat(real);
  await replaceFile(realDisk, real, Buffer.from(text), { temporary: `${real}.${process.pid}.tmp` }).catch(refuse);
  await chmod(real, mode);
  return path;
}
