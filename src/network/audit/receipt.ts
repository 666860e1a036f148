import { createHash } from 'node:crypto';
import { z } from 'zod';
import { ARITHMETIC, type Tokenization } from '../../lib/base/index.ts';
import {
  cidText,
  count,
  digestText,
  type Identity,
  identitySignature,
  namedStakeKey,
  peerIdText,
  signAsIdentity,
  uidText,
  verifyAsIdentity,
  wireNameText,
} from '../membership/index.ts';

const DOMAIN = 'murmuration/receipt/1';
/** In a request it asks for a receipt, with the value `required`. In the response it has the receipt. */
export const RECEIPT_HEADER = 'murmuration-receipt';
/** The largest body of a request that validators answer. */
export const MAX_RECEIPT_INPUT_BYTES = 4 * 1024 * 1024;

/** The routes whose answers can be signed. */
export const RECEIPT_VERBS = ['predict', 'embeddings', 'completions', 'chat'] as const;
export type ReceiptVerb = (typeof RECEIPT_VERBS)[number];

const receiptSchema = z
  .strictObject({
    /** It also fixes the format of answers. If a release changed one byte of them, honest validators would convict each other. */
    v: z.literal(1),
    network: wireNameText,
    /** uid of the Model. */
    model: uidText.regex(/^[!-~]+$/, 'is not printable ASCII'),
    /** CID of the certified version, or of the base of a pretrained model. */
    version: cidText,
    /** See `arithmeticOf`. */
    arithmetic: count,
    /** Peer id of the signer. */
    validator: peerIdText,
    stakeKey: namedStakeKey,
    verb: z.enum(RECEIPT_VERBS),
    /** SHA-256 of the body of the request. */
    input: digestText,
    /** SHA-256 of the body of the response. */
    output: digestText,
  })
  .readonly();

/** A validator's statement that a version gives this answer to this request. */
export type Receipt = z.infer<typeof receiptSchema>;

export const signedReceiptSchema = z.strictObject({ receipt: receiptSchema, signature: identitySignature }).readonly();
export type SignedReceipt = z.infer<typeof signedReceiptSchema>;

/**
 * The `arithmetic` of a receipt, which covers the tokenization too: it is the one field by which release 0.3.0 knows that it cannot
 * repeat an answer.
 */
export const arithmeticOf = (tokenization: Tokenization): number => ARITHMETIC + tokenization - 1;

/** The `arithmetic` of an answer for which cells were mapped, respelled or named. It has the last tokenization. */
export const READING_ARITHMETIC = arithmeticOf(3) + 1;

/** What differs between the arithmetics of receipts. */
export interface Repetition {
  readonly tokenization: Tokenization;
  readonly readsCells: boolean;
}

/** How an answer is repeated; undefined if this release does not have its arithmetic. */
export function repetitionOf({ arithmetic }: Pick<Receipt, 'arithmetic'>): Repetition | undefined {
  if (arithmetic === READING_ARITHMETIC) return { tokenization: 3, readsCells: true };
  const tokenization = ([1, 2, 3] as const).find((one) => arithmeticOf(one) === arithmetic);
  return tokenization && { tokenization, readsCells: false };
}

/** The digest of the body of a request or response. Texts count as UTF-8. */
export const bodyDigest = (body: string | Uint8Array): string => createHash('sha256').update(body).digest('hex');

/** Lines of text, so that a program can check a receipt without a library for CBOR. No field can have a line break. */
function signedBytes({ network, model, version, arithmetic, validator, stakeKey, verb, input, output }: Receipt) {
  return Buffer.from([network, model, version, arithmetic, validator, stakeKey, verb, input, output].join('\n'));
}

export const signReceipt = (receipt: Receipt, identity: Identity): SignedReceipt => ({
  receipt,
  signature: signAsIdentity(DOMAIN, signedBytes(receipt), identity),
});

/** Whether the validator that the receipt names has signed it, and for these bodies. It does not repeat the answer. */
export function verifyReceipt(
  { receipt, signature }: SignedReceipt,
  { input, output }: { readonly input: string | Uint8Array; readonly output?: string | Uint8Array },
): boolean {
  return (
    receipt.input === bodyDigest(input) &&
    (output === undefined || receipt.output === bodyDigest(output)) &&
    verifyAsIdentity(DOMAIN, signedBytes(receipt), signature, receipt.validator)
  );
}

/** The value of the header: JSON with the fields of the receipt, and the signature in hex. */
export const receiptHeaderOf = ({ receipt, signature }: SignedReceipt): string =>
  JSON.stringify({ ...receipt, signature: Buffer.from(signature).toString('hex') });

const shownSchema = z.looseObject({ signature: z.string().regex(/^[0-9a-f]{128}$/) });

/** The reverse of `receiptHeaderOf`; undefined if the header is malformed. The signature is not checked. */
export function receiptInHeader(header: string): SignedReceipt | undefined {
  try {
    const { signature, ...receipt } = shownSchema.parse(JSON.parse(header));
    return { receipt: receiptSchema.parse(receipt), signature: new Uint8Array(Buffer.from(signature, 'hex')) };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof z.ZodError) return undefined;
    throw error;
  }
}
