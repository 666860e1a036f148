import { z } from 'zod';
import { decodeChecked, encode, unlessMalformed } from '../../../lib/codec/index.ts';
import { storedVersionSchema, versionFields, votingSetDigestSchema } from '../schemas.ts';
import { type Certificate, memberCertificateSchema } from './certificate.ts';
import { setCertificateSchema } from './set-certificate.ts';
import { type SignedVote, signedVoteV1Schema, signedVoteV2Schema } from './vote.ts';

/** The gossip topic of proposals, votes and certificates. */
export const VOTES_TOPIC = 'votes';
export const MAX_VOTES_MESSAGE_BYTES = 16 * 1024;
const LIMIT = { what: 'a votes message', maxBytes: MAX_VOTES_MESSAGE_BYTES };
/** Maximum number of signatures (66 bytes each) of a version 2 certificate in a message. The other fields take less than 1 KiB. */
const MAX_SENT_SIGNATURES = 224;
/** The newest format of messages that this release knows. */
const NEWEST_FORMAT = 2;

const proposalSchema = z
  .strictObject({
    ...versionFields,
    /** Peer id of the proposer, who must also be the author of the gossip message. */
    proposer: z.string().min(1).max(128),
  })
  .readonly();

/** Proposes a version for certification. It is not signed by a stake key, because the gossip message is signed by the proposer. */
export type Proposal = z.infer<typeof proposalSchema>;

const messageV1Schema = z.discriminatedUnion('kind', [
  z.strictObject({ v: z.literal(1), kind: z.literal('proposal'), proposal: proposalSchema }).readonly(),
  z.strictObject({ v: z.literal(1), kind: z.literal('vote'), signed: signedVoteV1Schema }).readonly(),
  z.strictObject({ v: z.literal(1), kind: z.literal('certificate'), certificate: memberCertificateSchema }).readonly(),
]);

const messageV2Schema = z.discriminatedUnion('kind', [
  z.strictObject({ v: z.literal(2), kind: z.literal('vote'), signed: signedVoteV2Schema }).readonly(),
  z.strictObject({ v: z.literal(2), kind: z.literal('certificate'), certificate: setCertificateSchema }).readonly(),
  z
    .strictObject({
      v: z.literal(2),
      /** The sender has a certificate that is too large for a gossip message. */
      kind: z.literal('certified'),
      ...versionFields,
      version: storedVersionSchema,
      set: votingSetDigestSchema,
    })
    .readonly(),
]);

const messageSchema = z.discriminatedUnion('v', [messageV1Schema, messageV2Schema]);

/** A message of the topic `votes`. */
export type VotesMessage = z.infer<typeof messageSchema>;

/** The message that contains a vote. */
export function voteMessage({ vote, signature }: SignedVote): VotesMessage {
  return vote.v === 2
    ? { v: 2, kind: 'vote', signed: { vote, signature } }
    : { v: 1, kind: 'vote', signed: { vote, signature } };
}

/** The message that contains a certificate, or that says where to get it when it is too large. */
export function certificateMessage(certificate: Certificate): VotesMessage {
  if (certificate.v === 1) return { v: 1, kind: 'certificate', certificate };
  const { network, model, age, version, set, signatures } = certificate;
  return signatures.length <= MAX_SENT_SIGNATURES
    ? { v: 2, kind: 'certificate', certificate }
    : { v: 2, kind: 'certified', network, model, age, version, set };
}

export function encodeVotesMessage(message: VotesMessage): Uint8Array {
  return encode(message);
}

/** Throws MalformedError. */
export function decodeVotesMessage(bytes: Uint8Array): VotesMessage {
  return decodeChecked(bytes, messageSchema, LIMIT);
}

const laterSchema = z.looseObject({ v: z.int().min(NEWEST_FORMAT + 1) });

/** Whether bytes that cannot be decoded are a message in a format of a later release. Its sender is not penalised. */
export function isFromLaterRelease(bytes: Uint8Array): boolean {
  return unlessMalformed(() => decodeChecked(bytes, laterSchema, LIMIT)) !== undefined;
}
