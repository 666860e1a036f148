import { createHash } from 'node:crypto';
import { CID } from 'multiformats/cid';
import { z } from 'zod';
import { encode } from '../../../lib/codec/index.ts';
import {
  publicKeySchema,
  signatureSchema,
  storedVersionSchema,
  versionFields,
  votingSetDigestSchema,
} from '../schemas.ts';
import { verifySignature } from '../signer/stake-key.ts';
import { bytesWord, keccak, stringWord, uintWord } from './typed-data.ts';

const fields = {
  ...versionFields,
  /** Stake public key. */
  voter: publicKeySchema,
} as const;

const setVoteFields = {
  v: z.literal(2),
  ...fields,
  /** Digest of the voting set that the vote counts in. */
  set: votingSetDigestSchema,
} as const;

const memberVoteSchema = z.strictObject({ v: z.literal(1), ...fields }).readonly();
const setVoteSchema = z.strictObject(setVoteFields).readonly();

/** Version 1: counts among the members of the charter that a validator has. Used for heights without a voting set. */
export type MemberVote = z.infer<typeof memberVoteSchema>;
/** Version 2: counts in one voting set. */
export type SetVote = z.infer<typeof setVoteSchema>;
/** A vote for one version of a model at one age. */
export type Vote = MemberVote | SetVote;

export const voteSchema = z.discriminatedUnion('v', [memberVoteSchema, setVoteSchema]);

export const signedVoteV1Schema = z.strictObject({ vote: memberVoteSchema, signature: signatureSchema }).readonly();
export const signedVoteV2Schema = z.strictObject({ vote: setVoteSchema, signature: signatureSchema }).readonly();
export const signedVoteSchema = z.strictObject({ vote: voteSchema, signature: signatureSchema }).readonly();
/** A vote in evidence. Version 2 signs the digest of the CID, so its signature holds for the canonical spelling too. */
export const storedVoteSchema = z
  .strictObject({
    vote: z.discriminatedUnion('v', [
      memberVoteSchema,
      z.strictObject({ ...setVoteFields, version: storedVersionSchema }).readonly(),
    ]),
    signature: signatureSchema,
  })
  .readonly();
export interface SignedVote<V extends Vote = Vote> {
  readonly vote: V;
  readonly signature: Uint8Array;
}

const DOMAIN = Buffer.from('murmuration/vote/1\0');

/**
 * The digest that is signed.
 * - version 1: sha256("murmuration/vote/1\0" || DAG-CBOR of the vote)
 * - version 2: keccak256 of {@link votePreimage}, the hash of EIP-712
 */
export function voteDigest(vote: Vote): Uint8Array {
  if (vote.v === 2) return keccak(votePreimage(vote));
  const { v, network, model, age, version, voter } = vote;
  return createHash('sha256').update(DOMAIN).update(encode({ v, network, model, age, version, voter })).digest();
}

const DOMAIN_SEPARATOR = keccak(
  stringWord('EIP712Domain(string name,string version)'),
  stringWord('Murmuration'),
  stringWord('2'),
);
const VOTE_TYPE = stringWord('Vote(string network,string model,uint64 height,bytes32 version,bytes32 votingSet)');

/** The bytes whose keccak256 is signed for a vote of version 2. The voter is not among them, since the signature says who it is. */
export function votePreimage({ network, model, age, version, set }: Omit<SetVote, 'v' | 'voter'>): Uint8Array {
  const struct = keccak(
    VOTE_TYPE,
    stringWord(network),
    stringWord(model),
    uintWord(age),
    CID.parse(version).multihash.digest,
    bytesWord(set),
  );
  return Buffer.concat([Uint8Array.of(0x19, 0x01), DOMAIN_SEPARATOR, struct]);
}

/** Whether the voter signed the vote. */
export function verifyVote({ vote, signature }: SignedVote): boolean {
  return verifySignature(voteDigest(vote), signature, vote.voter);
}
