import { createHash } from 'node:crypto';
import { z } from 'zod';
import { bytesUpTo } from '../codec/index.ts';
import { cidText, count, digestText, peerIdText, uidText, wireNameText } from '../membership/index.ts';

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
    arithmetic: count,
    /** Peer id of the signer. */
    validator: peerIdText,
    stakeKey: z.string().regex(/^0[23][0-9a-f]{64}$/, 'is not a compressed secp256k1 public key in hex'),
    verb: z.enum(RECEIPT_VERBS),
    /** SHA-256 of the body of the request. */
    input: digestText,
    /** SHA-256 of the body of the response. */
    output: digestText,
  })
  .readonly();

/** A validator's statement that a version gives this answer to this request. */
export type Receipt = z.infer<typeof receiptSchema>;

export const signedReceiptSchema = z.strictObject({ receipt: receiptSchema, signature: bytesUpTo(64) }).readonly();
export type SignedReceipt = z.infer<typeof signedReceiptSchema>;

/** The digest of the body of a request or response. Texts count as UTF-8. */
export const bodyDigest = (body: string | Uint8Array): string => createHash('sha256').update(body).digest('hex');
