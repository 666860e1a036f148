import { z } from 'zod';
import { ageSchema, publicKeySchema, versionFields, votingSetDigestSchema } from '../schemas.ts';
import { GAP_CAUSES } from './continuity.ts';

/** Bodies of requests and replies of the signer's HTTP interface, which uses a Unix socket. Version 1; paths begin with /v1. */
export const voteBodySchema = z
  .strictObject({
    ...versionFields,
    /** The key may have voted up to this age without the signer knowing it. Nothing is signed up to there, except recorded votes. */
    unsureUpTo: ageSchema.optional(),
    /** Digest of the voting set, for a vote of version 2. Without it, a vote of version 1 is signed. */
    set: votingSetDigestSchema.optional(),
    /** The public key that has to sign. A signer with another key refuses. */
    voter: publicKeySchema.optional(),
  })
  .readonly();

export const identityReplySchema = z.object({
  publicKey: publicKeySchema,
  /**
   * Identifies a record of votes without gaps. It is new when the signer cannot be sure that it knows all votes of the key: at the first start, after
   * a crash, and with a volume that was lost or restored from a snapshot. Absent: release 0.1.0.
   */
  record: z.string().max(64).optional(),
  /** The record was written by release 0.1.0, which does not mark a clean shutdown. */
  unmarked: z.boolean().optional(),
  /** The key has a deposit, and does not vote until a person confirms this gap in its history. */
  gap: z.object({ id: z.string().regex(/^[0-9a-f]{16}$/), cause: z.enum(GAP_CAUSES) }).optional(),
});
export type SignerIdentity = z.infer<typeof identityReplySchema>;

/** What a key has signed. Up to the lowest age of a model nothing else is signed; above it, the listed ages are signed. */
export const historyReplySchema = z.object({
  publicKey: publicKeySchema,
  votes: z.array(z.object(versionFields).readonly()).readonly(),
});
export type SignerHistory = z.infer<typeof historyReplySchema>;

/** The signature of a vote or of a consent: 64 bytes as hex. */
export const voteReplySchema = z.object({ signature: z.string().regex(/^[0-9a-f]{128}$/) });

/**
 * Why the signer did not sign:
 * - `DoubleVote` (409): the key has signed, or may have signed, a contradicting vote. Retrying does not help.
 * - `TooFar` (409): the vote is too far ahead of the recorded ones. It may be possible later.
 * - `OtherKey` (409): the signer has another key than the one that should sign.
 * - `OtherNetwork` (409): the signer's charter gives votes another name, or has no chain for a statement.
 * - `HistoryGap` (409): the key has a deposit, and its history may lack votes.
 * - `NoConsent` (409): the signer's charter has no withdrawal address, or no member with the key.
 * - `NotReady` (503): the key cannot be used yet.
 * - `ProtectionTaken` (503): another signer uses the protection store.
 * - `ProtectionFailed` (503): the vote could not be recorded in the protection store.
 * - `KeyUnavailable` (503): the remote signer that has the key did not sign, or cannot sign votes of this version.
 * - `BadRequest` (400): the request is not valid.
 */
const refusalReasons = [
  'DoubleVote',
  'TooFar',
  'OtherKey',
  'OtherNetwork',
  'HistoryGap',
  'NoConsent',
  'NotReady',
  'ProtectionTaken',
  'ProtectionFailed',
  'KeyUnavailable',
  'BadRequest',
] as const;
export type SignerRefusal = (typeof refusalReasons)[number];
export const refusalSchema = z.object({ reason: z.enum(refusalReasons), message: z.string() });

/** Maximum size of a request body, in bytes. */
export const MAX_BODY_BYTES = 4 * 1024;
/** Maximum size of a reply, in bytes: the history of many models. */
export const MAX_REPLY_BYTES = 32 * 1024 * 1024;
