/** `murmur predict --verify`: accepts only signed answers, and computes them again. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import {
  accusationId,
  encodeAccusation,
  RECEIPT_HEADER,
  receiptInHeader,
  verifyReceipt,
} from '../../network/audit/index.ts';
import { isCurrent, wireName } from '../../network/membership/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { failed, fileReason } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { Answer, Predictions, ReceiptReader, Verified } from '../predict/instances.ts';
import { type Question, wholeAnswer } from '../predict/predict.ts';
import type { Chosen } from '../pull/pull-version.ts';
import { choose } from '../pull/pull-version.ts';
import { quoted } from '../repeated-flags.ts';
import { fetchWeights } from './receipt-weights.ts';
import { checkArithmetic, firstForged, type SignedRequest } from './verify-receipt.ts';

/** A receipt with its request, and the name of its signer in the charter. */
interface CheckedReceipt extends SignedRequest {
  readonly signer: string;
}

/** Checks all that needs no computing. A receipt that passes is evidence if the answer is wrong. @param now Unix milliseconds */
const receiptReader =
  ({ charter, model }: Pick<Chosen, 'charter' | 'model'>, now: () => number): ReceiptReader<CheckedReceipt>['read'] =>
  (header, bodies, { version }: Predictions) => {
    if (header === undefined) return 'its answer has no receipt';
    const signed = receiptInHeader(header);
    if (signed === undefined) return 'its receipt is malformed';
    if (!verifyReceipt(signed, bodies)) return 'its receipt is not signed for this request and answer';
    const { receipt } = signed;
    const signer = charter.members.find(
      (member) =>
        member.role === 'validator' &&
        member.peerId === receipt.validator &&
        member.stakeKey === receipt.stakeKey &&
        isCurrent(member, now() / 1000),
    );
    if (signer === undefined)
      return `its receipt is signed by ${receipt.validator}, which is not in the charter with that stake key`;
    const isAsked = receipt.network === wireName(charter) && receipt.model === model.uid && receipt.verb === 'predict';
    if (!isAsked || version === undefined || !('cid' in version) || version.cid !== receipt.version)
      return 'its receipt is for another model or version';
    return { receipt: signed, input: bodies.input, signer: signer.name };
  };

export interface VerifyOptions {
  /** Peer id of the expected signer of the charter. */
  readonly authority: string | undefined;
  readonly connection: Connection;
  /** The folder for the receipts, as it was typed. */
  readonly save: string | undefined;
}

/** Predictions that a validator has signed, and that this machine has computed too. @throws CommandError */
export async function verifiedAnswer(
  pods: readonly string[],
  question: Question,
  options: VerifyOptions,
  io: ClientIo,
): Promise<Answer> {
  const { authority, connection } = options;
  const from = await choose({ model: question.model.metadata.name, authority }, connection, io.signal);
  const reader = { header: RECEIPT_HEADER, read: receiptReader(from, io.now) };
  const { receipts = [], ...answer } = await wholeAnswer(pods, question, reader);
  return { ...answer, verified: await verifyAnswers(receipts, from, options, io) };
}

/** Computes the answers of one version again. @throws CommandError; for a forged answer, after the evidence was written */
async function verifyAnswers(
  all: readonly CheckedReceipt[],
  from: Chosen,
  { connection, save }: VerifyOptions,
  io: ClientIo,
): Promise<Verified> {
  // First, so that the receipts are kept if the version cannot be fetched.
  const files = save === undefined ? undefined : await write(all, save, 'receipt', io);
  const verified = {
    signers: [...new Set(all.map(({ signer }) => signer))],
    receipts: all.length,
    ...(files && { files }),
  };
  const version = all[0]?.receipt.receipt.version;
  if (version === undefined) return verified;
  for (const { receipt } of all) checkArithmetic(receipt.receipt);
  const forged = await firstForged(all, await fetchWeights(version, from, connection, io), io.signal);
  if (forged === undefined) return verified;
  const what = `Validator ${forged.signer} has signed an answer that version ${version} of model ${from.model.name} does not give.`;
  const [file = ''] = await write([forged], save ?? '.', 'forged-answer', io, `${what} `);
  throw failed(
    `${what} The evidence is in ${file}. It contains the rows of your request.`,
    `Do not use the answers of ${forged.signer}. Give the file to those who run the network; anybody can check it: ` +
      `murmur evidence verify ${quoted(file)} ${connection.where}`,
  );
}

/** A file is named by its content, so it replaces nothing but itself. Only its owner can read it, since it has the input. */
async function write(
  all: readonly SignedRequest[],
  folder: string,
  name: string,
  io: ClientIo,
  before = '',
): Promise<string[]> {
  const files: string[] = [];
  try {
    await mkdir(resolve(io.folder, folder), { recursive: true });
    for (const { receipt, input } of all) {
      const bytes = encodeAccusation({ v: 1, reason: 'ForgedAnswer', receipt, input });
      const file = join(folder, `${name}-${accusationId(bytes).slice(0, 12)}.cbor`);
      await writeFile(resolve(io.folder, file), bytes, { mode: 0o600 });
      files.push(file);
    }
    return files;
  } catch (error) {
    throw failed(
      `${before}The receipt could not be written to ${folder}: ${fileReason(error)}.`,
      'Name a folder that you can write to with --save-receipts.',
    );
  }
}
