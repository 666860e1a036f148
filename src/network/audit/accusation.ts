import { z } from 'zod';
import { type ACCUSATION_REASONS, SplitRecord } from '../../api/index.ts';
import { bytesUpTo, decodeChecked, encode } from '../../lib/codec/index.ts';
import {
  count,
  doubleNoteSchema,
  falseSumSchema,
  isSignedBySeat,
  nameText,
  type RoundLie,
  stakeKeyOf,
} from '../membership/index.ts';
import { type Opening, openingSchema, verifyOpening } from './commitment.ts';
import { bodyDigest, type SignedReceipt, signedReceiptSchema, verifyReceipt } from './receipt.ts';

/** Room for the state of five million weights with Adam. */
export const MAX_ACCUSATION_BYTES = 64 * 1024 * 1024;
/** As large as a request can be. */
export const MAX_ACCUSED_INPUT_BYTES = 4 * 1024 * 1024;
/** What an accusation may have besides a state or an input. Most of it is for the spec. */
export const MAX_ACCUSATION_OVERHEAD_BYTES = 1024 * 1024;

export type AccusationReason = (typeof ACCUSATION_REASONS)[number];

/** A signed claim, and the start state from which the update gives another result. */
export interface FalseClaim {
  readonly v: 1;
  readonly reason: 'FalseClaim';
  readonly opening: Opening;
  /** For those who repeat the update offline. It is not signed: it counts only if it gives the terms of the commitment. */
  readonly model: {
    readonly name: string;
    readonly spec: Readonly<Record<string, unknown>>;
    readonly probeSeed: number;
    /** Absent if the rows are split by position. */
    readonly split?: SplitRecord;
    /** Of the pretrained model. */
    readonly commit?: string;
  };
}

/** A signed answer, and the request to which its version gives another one. */
export interface ForgedAnswer {
  readonly v: 1;
  readonly reason: 'ForgedAnswer';
  readonly receipt: SignedReceipt;
  /** The body of the request. */
  readonly input: Uint8Array;
}

/** Evidence that an identity key has signed. No contract can check it. */
export type Accusation = FalseClaim | ForgedAnswer | RoundLie;

/** `refuted` costs the sender reputation. What cannot be compared here is `undecided`. */
export type Finding = 'proven' | 'refuted' | 'undecided';

/** Checks an accusation by computing again. */
export type Check<A extends Accusation> = (accusation: A, signal: AbortSignal) => Promise<Finding>;

/** Whom an accusation is against, as the signed part says it. */
export interface Accused {
  readonly peerId: string;
  readonly stakeKey: string;
  /** See `wireName`. */
  readonly network: string;
  /** uid of the Model. */
  readonly model: string;
}

const accusationSchema = z.discriminatedUnion('reason', [
  z.strictObject({
    v: z.literal(1),
    reason: z.literal('FalseClaim'),
    opening: openingSchema,
    model: z.object({
      name: nameText,
      spec: z.record(z.string(), z.unknown()),
      probeSeed: count,
      split: SplitRecord.exactOptional(),
      commit: z
        .string()
        .regex(/^\w{1,64}$/)
        .exactOptional(),
    }),
  }),
  z.strictObject({
    v: z.literal(1),
    reason: z.literal('ForgedAnswer'),
    receipt: signedReceiptSchema,
    input: bytesUpTo(MAX_ACCUSED_INPUT_BYTES),
  }),
  doubleNoteSchema,
  falseSumSchema,
]);

/** The size is not checked: a validator convicts also if its proof is too large to be sent. */
export function encodeAccusation(accusation: Accusation): Uint8Array {
  if (accusation.reason !== 'FalseClaim') return encode(accusation);
  const { name, spec, probeSeed, split, commit } = accusation.model;
  // DAG-CBOR has no `undefined`.
  return encode({ ...accusation, model: JSON.parse(JSON.stringify({ name, spec, probeSeed, split, commit })) });
}

/** Checks only the format. @throws MalformedError */
export const decodeAccusation = (bytes: Uint8Array): Accusation =>
  decodeChecked(bytes, accusationSchema, { what: 'accusation', maxBytes: MAX_ACCUSATION_BYTES });

/** The start of the SHA-256 of an encoded accusation. So an altered copy cannot pass for it. */
export const accusationId = (bytes: Uint8Array): string => bodyDigest(bytes).slice(0, 32);

export function accusedBy(accusation: Accusation): Accused {
  if ('seat' in accusation) {
    const { author, network, uid } = accusation.seat;
    return { peerId: author, stakeKey: stakeKeyOf(accusation), network, model: uid };
  }
  const { validator, stakeKey, network, model } =
    accusation.reason === 'FalseClaim' ? accusation.opening.signed.commitment : accusation.receipt.receipt;
  return { peerId: validator, stakeKey, network, model };
}

/** The cheap part of the check: whether the accused has signed all that it contains. */
export function isSignedByAccused(accusation: Accusation): boolean {
  if ('seat' in accusation) return isSignedBySeat(accusation);
  if (accusation.reason === 'FalseClaim') return verifyOpening(accusation.opening);
  const { receipt, input } = accusation;
  return verifyReceipt(receipt, { input });
}
