import { z } from 'zod';
import {
  bytesUpTo,
  decodeChecked,
  encode,
  encodeChecked,
  type MerkleProof,
  merkleTree,
  verifyMerkleProof,
} from '../../lib/codec/index.ts';
import {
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
import { type AuditTerms, auditTermsSchema, type Claim, claimSchema } from './claim.ts';

const DOMAIN = 'murmuration/commitment/1';

/** Maximum number of claims in a commitment. */
export const MAX_COMMITTED_CLAIMS = 2 ** 16;
export const MAX_COMMITMENT_BYTES = 1280;
/** Maximum size of an encoded opening, without its state. */
export const MAX_OPENING_OVERHEAD_BYTES = 4096;

/** Binds a validator to consecutive claims, before anybody draws from them. */
export interface Commitment {
  readonly v: 1;
  /** See `wireName`. */
  readonly network: string;
  /** uid of the Model. */
  readonly model: string;
  readonly generation: number;
  /** Peer id. */
  readonly validator: string;
  readonly stakeKey: string;
  /** Grows with each start of training. */
  readonly run: number;
  readonly terms: AuditTerms;
  /** Counter of the first claim. */
  readonly first: number;
  readonly count: number;
  /** Merkle root of the encoded claims, in hex. */
  readonly root: string;
}

export interface SignedCommitment {
  readonly commitment: Commitment;
  /** By the identity key of `commitment.validator`. */
  readonly signature: Uint8Array;
}

/** One claim of a commitment, with all that is needed to repeat its update. */
export interface Opening {
  readonly signed: SignedCommitment;
  readonly claim: Claim;
  readonly proof: MerkleProof;
  /** Weights and optimizer's state before the update. */
  readonly state: Uint8Array;
}

export const signedCommitmentSchema = z.strictObject({
  commitment: z.strictObject({
    v: z.literal(1),
    network: wireNameText,
    model: uidText,
    generation: count,
    validator: peerIdText,
    stakeKey: namedStakeKey,
    run: count,
    terms: auditTermsSchema,
    first: count.max(2 ** 48),
    count: count.min(1).max(MAX_COMMITTED_CLAIMS),
    root: digestText,
  }),
  signature: identitySignature,
});

/** It does not limit the size of the state. Whoever decodes it limits the whole. */
export const openingSchema = z.strictObject({
  signed: signedCommitmentSchema,
  claim: claimSchema,
  proof: z.array(bytesUpTo(32)).max(Math.log2(MAX_COMMITTED_CLAIMS)),
  state: bytesUpTo(Number.MAX_SAFE_INTEGER),
});

const limit = { what: 'the commitment', maxBytes: MAX_COMMITMENT_BYTES } as const;

/** @throws MalformedError */
export const encodeCommitment = (signed: SignedCommitment): Uint8Array =>
  encodeChecked(signed, signedCommitmentSchema, limit);

/** Does not check the signature. @throws MalformedError */
export const decodeCommitment = (bytes: Uint8Array): SignedCommitment =>
  decodeChecked(bytes, signedCommitmentSchema, limit);

/** What a commitment says besides its claims and its signer's peer id. */
export type CommitmentHead = Pick<Commitment, 'network' | 'model' | 'generation' | 'stakeKey' | 'run' | 'terms'>;

/** A commitment as its signer keeps it. */
export interface Committed {
  readonly signed: SignedCommitment;
  /** An opening without the state; undefined if no claim has this counter. */
  open(counter: number): Omit<Opening, 'state'> | undefined;
}

export const signCommitment = (commitment: Commitment, identity: Identity): SignedCommitment => ({
  commitment,
  signature: signAsIdentity(DOMAIN, encode(commitment), identity),
});

/** Signs claims with consecutive counters. @throws RangeError without claims */
export function commitTo(claims: readonly Claim[], head: CommitmentHead, identity: Identity): Committed {
  const { root, proof } = merkleTree(claims.map(encode));
  const first = claims[0]?.counter ?? 0;
  const signed = signCommitment(
    { v: 1, ...head, validator: identity.peerId, first, count: claims.length, root },
    identity,
  );
  return {
    signed,
    open(counter) {
      const claim = claims[counter - first];
      return claim && { signed, claim, proof: proof(counter - first) };
    },
  };
}

/** Whether the validator that it names has signed it. */
export const verifyCommitment = ({ commitment, signature }: SignedCommitment): boolean =>
  verifyAsIdentity(DOMAIN, encode(commitment), signature, commitment.validator);

/** Whether the validator has signed this claim, at the position of its counter. The state is not checked. */
export function verifyOpening({ signed, claim, proof }: Omit<Opening, 'state'>): boolean {
  const { first, count, root } = signed.commitment;
  return (
    verifyMerkleProof(encode(claim), proof, { index: claim.counter - first, count, root }) && verifyCommitment(signed)
  );
}
