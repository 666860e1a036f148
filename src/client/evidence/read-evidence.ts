/** Reads a file with evidence, and checks its signatures without a cluster. */
import { readFile, stat } from 'node:fs/promises';
import { decodeText, isRecord } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import {
  type Accusation,
  accusationId,
  decodeAccusation,
  isSignedByAccused,
  MAX_ACCUSATION_BYTES,
} from '../../network/audit/index.ts';
import { decodeEvidence, type Evidence, readEvidence, showEvidence } from '../../network/trust/index.ts';
import { failed, fileReason, reasonOf, usageError } from '../errors.ts';
import { namedFile } from '../folders.ts';
import type { InputIo } from '../io.ts';
import { printable } from '../pod/exchange.ts';

/** An accusation in base64, with room to spare. */
const MAX_BYTES = 1.5 * MAX_ACCUSATION_BYTES;
/** Anything else has about one kilobyte. */
const MAX_OTHER_BYTES = 64 * 1024;
/** The first byte of DAG-CBOR says how many fields a map has. These cannot start a JSON document. */
const FIRST_BYTE = { doubleVote: 0xa3, accusation: 0xa4 } as const;

/** An accusation that the accused has signed. Whether it is true is not known yet. */
export interface SignedAccusation {
  readonly id: string;
  readonly accusation: Accusation;
  readonly bytes: Uint8Array;
}

/** Evidence of any kind. A double vote is verified completely. */
export type AnyEvidence = { readonly doubleVote: Evidence } | SignedAccusation;

/** @throws MalformedError */
export function signedAccusation(bytes: Uint8Array): SignedAccusation {
  const accusation = decodeAccusation(bytes);
  if (!isSignedByAccused(accusation))
    throw new MalformedError('evidence', 'the accused validator has not signed what it contains');
  return { id: accusationId(bytes), accusation, bytes };
}

/** The fields that `murmur evidence get` writes, and that validators take. */
export const evidenceJson = (evidence: AnyEvidence): object =>
  'doubleVote' in evidence
    ? showEvidence(evidence.doubleVote)
    : { reason: evidence.accusation.reason, accusation: Buffer.from(evidence.bytes).toString('base64') };

/** A file's name in a sentence. */
export const shownFile = (file: string): string => (file === '-' ? 'Standard input' : file);

/** Evidence from JSON, as `murmur evidence get` writes it, or from a file on a validator's volume. @throws CommandError */
export async function evidenceIn(file: string, io: InputIo): Promise<AnyEvidence> {
  const bytes = await read(file, io);
  try {
    if (bytes[0] === FIRST_BYTE.doubleVote) return { doubleVote: decodeEvidence(bytes) };
    if (bytes[0] === FIRST_BYTE.accusation) return signedAccusation(bytes);
    const json = parsed(decodeText(bytes));
    if (isRecord(json) && typeof json.accusation === 'string')
      return signedAccusation(Buffer.from(json.accusation, 'base64'));
    return { doubleVote: readEvidence(json) };
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw failed(
      `${shownFile(file)} proves nothing: ${printable(error.message)}.`,
      'Get the evidence again: murmur evidence get ID',
    );
  }
}

async function read(file: string, io: InputIo): Promise<Uint8Array> {
  const tooLarge = (size: number, most: number) => new Error(`it has ${size} bytes, and evidence has at most ${most}`);
  try {
    if (file === '-') return (await io.readBytes?.()) ?? Buffer.from(await io.readInput());
    const path = namedFile(file, io.folder);
    const { size } = await stat(path);
    if (size > MAX_BYTES) throw tooLarge(size, MAX_BYTES);
    const bytes = await readFile(path);
    const mayBeLarge = bytes[0] === FIRST_BYTE.accusation || bytes.subarray(0, 16).includes('{');
    if (size > MAX_OTHER_BYTES && !mayBeLarge) throw new Error(`it has ${size} bytes, and is not evidence`);
    return bytes;
  } catch (error) {
    throw usageError(
      `The file ${file} cannot be read: ${fileReason(error)}.`,
      'Name a file with evidence, or - for standard input.',
    );
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new MalformedError('evidence', `it is not JSON (${reasonOf(error)})`);
  }
}
