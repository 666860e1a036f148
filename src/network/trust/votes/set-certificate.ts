import { z } from 'zod';
import type { Factors } from '../../../lib/base/index.ts';
import { bitmapBytes, bitmapOf, hasBit } from '../../../lib/codec/index.ts';
import { signatureSchema, storedVersionSchema, versionFields, votingSetDigestSchema } from '../schemas.ts';
import { hasMajority } from './majority.ts';
import { isQuorum, type QuorumRules } from './quorum.ts';
import { type SetVote, type SignedVote, verifyVote } from './vote.ts';
import { MAX_VOTERS, type VotingSet } from './voting-set.ts';

export const setCertificateSchema = z
  .strictObject({
    v: z.literal(2),
    ...versionFields,
    version: storedVersionSchema,
    /** Digest of the voting set. */
    set: votingSetDigestSchema,
    /** Who signed: a bitmap in which bit `i` stands for voter `i` of the set. */
    voters: z.instanceof(Uint8Array).refine((bits) => bits.byteLength <= bitmapBytes(MAX_VOTERS), 'is too long'),
    /** One for each voter, in the order of the set. */
    signatures: z.array(signatureSchema).min(1).max(MAX_VOTERS).readonly(),
  })
  .readonly();

/** A certificate of version 2: votes of one voting set for one version. To verify it, you need the set. */
export type SetCertificate = z.infer<typeof setCertificateSchema>;

/** Makes a certificate from verified votes of a set for one version; undefined without votes. It does not check the quorum. */
export function certificateOf(votes: readonly SignedVote[], set: VotingSet): SetCertificate | undefined {
  const signatures = new Map<number, Uint8Array>();
  for (const { vote, signature } of votes) {
    const index = vote.v === 2 && vote.set === set.digest ? set.indexes.get(vote.voter) : undefined;
    if (index !== undefined) signatures.set(index, signature);
  }
  const [first] = votes;
  if (first === undefined || signatures.size === 0) return undefined;
  const places = [...signatures.keys()].sort((a, b) => a - b);
  const { network, model, age, version } = first.vote;
  return {
    v: 2,
    network,
    model,
    age,
    version,
    set: set.digest,
    voters: bitmapOf(set.voters.length, places),
    signatures: places.flatMap((index) => signatures.get(index) ?? []),
  };
}

/** The votes in a certificate; undefined when it is for another set, or its bitmap does not match the set or the signatures. */
export function votesInSet(
  { network, model, age, version, set: digest, voters: bits, signatures }: SetCertificate,
  set: VotingSet,
): readonly SignedVote<SetVote>[] | undefined {
  if (digest !== set.digest || bits.byteLength !== bitmapBytes(set.voters.length)) return undefined;
  const votes: SignedVote<SetVote>[] = [];
  for (let index = 0; index < bits.byteLength * 8; index++) {
    if (!hasBit(bits, index)) continue;
    const [voter, signature] = [set.voters[index]?.stakeKey, signatures[votes.length]];
    if (voter === undefined || signature === undefined) return undefined;
    votes.push({ vote: { v: 2, network, model, age, version, set: digest, voter }, signature });
  }
  return votes.length === signatures.length ? votes : undefined;
}

export type SetCertificateCheck =
  | { readonly ok: true }
  | {
      readonly ok: false;
      readonly why: 'other-set' | 'wrong-bitmap' | 'bad-signature' | 'below-quorum' | 'below-majority';
    };

export interface VerifyInSetOptions {
  /** The factors of the certificate's height. Default: none, so the quorum of the stake is enough. */
  readonly factors?: readonly Factors[];
  /** Checks one signature. */
  readonly verify?: (signed: SignedVote) => boolean;
}

/** Verifies a certificate for a voting set. A single wrong signature makes it invalid. */
export function verifyInSet(
  certificate: SetCertificate,
  set: VotingSet | undefined,
  rules: QuorumRules,
  { factors = [], verify = verifyVote }: VerifyInSetOptions = {},
): SetCertificateCheck {
  if (set === undefined || certificate.set !== set.digest) return { ok: false, why: 'other-set' };
  const votes = votesInSet(certificate, set);
  if (votes === undefined) return { ok: false, why: 'wrong-bitmap' };
  const weight = votes.reduce((sum, { vote }) => sum + BigInt(weightIn(set, vote.voter) ?? 0), 0n);
  if (!isQuorum({ weight, voters: votes.length }, set.total, rules)) return { ok: false, why: 'below-quorum' };
  const signers = new Set(votes.map(({ vote }) => vote.voter));
  if (!hasMajority(signers, set.voters, factors)) return { ok: false, why: 'below-majority' };
  return votes.every(verify) ? { ok: true } : { ok: false, why: 'bad-signature' };
}

/** The weight of a stake key in a set; undefined when it has none. */
export function weightIn(set: VotingSet, stakeKey: string): number | undefined {
  const index = set.indexes.get(stakeKey);
  return index === undefined ? undefined : set.voters[index]?.weight;
}
