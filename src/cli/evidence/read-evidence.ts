/** Reads a file with evidence, and verifies it without a cluster. */
import { readFile, stat } from 'node:fs/promises';
import { MalformedError } from '../../codec/index.ts';
import { decodeEvidence, type Evidence, readEvidence } from '../../trust/index.ts';
import { failed, fileReason, reasonOf, usageError } from '../errors.ts';
import type { Io } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { namedFile } from '../project.ts';
import { decodeText } from '../text.ts';

/** Evidence has about one kilobyte. */
const MAX_BYTES = 64 * 1024;

/** Evidence from JSON, as `murmur evidence get` writes it, or from a file on a validator's volume. @throws CommandError */
export async function evidenceIn(file: string, io: Io): Promise<Evidence> {
  const bytes = await read(file, io);
  try {
    return isJson(bytes) ? readEvidence(parsed(decodeText(bytes))) : decodeEvidence(bytes);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw failed(
      `${file === '-' ? 'Standard input' : file} proves nothing: ${printable(error.message)}.`,
      'Get the evidence again: murmur evidence get ID',
    );
  }
}

async function read(file: string, io: Io): Promise<Uint8Array> {
  try {
    if (file === '-') return Buffer.from(await io.readInput());
    const path = namedFile(file, io.folder);
    const { size } = await stat(path);
    if (size > MAX_BYTES) throw new Error(`it has ${size} bytes, and evidence has at most ${MAX_BYTES}`);
    return await readFile(path);
  } catch (error) {
    throw usageError(
      `The file ${file} cannot be read: ${fileReason(error)}.`,
      'Name a file with evidence, or - for standard input.',
    );
  }
}

/** DAG-CBOR of evidence begins with a map of three fields, and that byte cannot start a JSON document. */
const isJson = ([first]: Uint8Array): boolean => first !== 0xa3;

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new MalformedError('evidence', `it is not JSON (${reasonOf(error)})`);
  }
}
