import { z } from 'zod';
import { decodeChecked, encode } from '../../../lib/codec/index.ts';
import { publicKeySchema, signatureSchema, versionFields } from '../schemas.ts';
import { hasMajority } from './majority.ts';
import { type QuorumRules, reachesQuorum, type VotingMember } from './quorum.ts';
import {
  type SetCertificate,
  type SetCertificateCheck,
  setCertificateSchema,
  type VerifyInSetOptions,
  verifyInSet,
  votesInSet,
} from './set-certificate.ts';
import { type SignedVote, type Vote, verifyVote } from './vote.ts';
import type { VotingSet } from './voting-set.ts';

/** Maximum number of signatures in a certificate of version 1, so that it fits into a gossip message. Those with the most weight are used. */
export const MAX_SIGNATURES = 96;
/** A certificate of version 2 has 64 bytes and a few for each of up to 2000 voters. */
export const MAX_CERTIFICATE_BYTES = 144 * 1024;

export const memberCertificateSchema = z
  .strictObject({
    v: z.literal(1),
    ...versionFields,
    /** The charter whose members voted. */
    charterSeq: z.number().int().nonnegative(),
    signatures: z
      .array(z.strictObject({ voter: publicKeySchema, signature: signatureSchema }).readonly())
      .min(1)
      .max(MAX_SIGNATURES)
      .readonly(),
  })
  .readonly();

/** A certificate of version 1: votes of members of a charter. To verify it, you need the list of members. */
export type MemberCertificate = z.infer<typeof memberCertificateSchema>;

/** Proof that enough voting weight signed one version. The number of its signatures is that of the voters. */
export type Certificate = MemberCertificate | SetCertificate;

const certificateSchema = z.discriminatedUnion('v', [memberCertificateSchema, setCertificateSchema]);

export type CertificateCheck =
  | SetCertificateCheck
  | { readonly ok: false; readonly why: 'not-a-member' | 'repeated-voter' | 'bad-signature' | 'below-quorum' };

export interface VerifyOptions extends VerifyInSetOptions {
  /** The voting set of the certificate's height. Needed for version 2 only. */
  readonly set?: VotingSet | undefined;
}

/** Makes a certificate of version 1 from votes for one version, if they reach the quorum. Repeated votes, and those of non-members or with invalid signatures, do not count. */
export function certify(
  votes: readonly SignedVote[],
  members: readonly VotingMember[],
  rules: QuorumRules,
  charterSeq: number,
): MemberCertificate | undefined {
  const first = votes[0]?.vote;
  if (first === undefined) return undefined;
  const weights = new Map(members.map(({ stakeKey, weight }) => [stakeKey, weight]));
  const counted = new Map<string, SignedVote>();
  for (const signed of votes) {
    const { vote } = signed;
    if (vote.v === 1 && weights.has(vote.voter) && sameVersion(vote, first)) counted.set(vote.voter, signed);
  }
  if (!reachesQuorum(new Set(counted.keys()), members, rules)) return undefined;
  for (const [voter, signed] of counted) if (!verifyVote(signed)) counted.delete(voter);
  const heaviest = [...counted.values()]
    .sort(
      (a, b) =>
        (weights.get(b.vote.voter) ?? 0) - (weights.get(a.vote.voter) ?? 0) || (a.vote.voter < b.vote.voter ? -1 : 1),
    )
    .slice(0, MAX_SIGNATURES);
  if (!reachesQuorum(new Set(heaviest.map(({ vote }) => vote.voter)), members, rules)) return undefined;
  const { network, model, age, version } = first;
  return {
    v: 1,
    network,
    model,
    age,
    version,
    charterSeq,
    signatures: heaviest.map(({ vote, signature }) => ({ voter: vote.voter, signature })),
  };
}

/**
 * Verifies a certificate: of version 1 for a list of members, of version 2 for a voting set. A single wrong signature makes it invalid.
 */
export function verifyCertificate(
  certificate: Certificate,
  members: readonly VotingMember[],
  rules: QuorumRules,
  { set, ...options }: VerifyOptions = {},
): CertificateCheck {
  return certificate.v === 2
    ? verifyInSet(certificate, set, rules, options)
    : verifyAmongMembers(certificate, members, rules, options);
}

function verifyAmongMembers(
  certificate: MemberCertificate,
  members: readonly VotingMember[],
  rules: QuorumRules,
  { factors = [], verify = verifyVote }: VerifyInSetOptions,
): CertificateCheck {
  const keys = new Set(members.map(({ stakeKey }) => stakeKey));
  const voters = new Set(certificate.signatures.map(({ voter }) => voter));
  if (voters.size !== certificate.signatures.length) return { ok: false, why: 'repeated-voter' };
  if ([...voters].some((voter) => !keys.has(voter))) return { ok: false, why: 'not-a-member' };
  if (!reachesQuorum(voters, members, rules)) return { ok: false, why: 'below-quorum' };
  if (!hasMajority(voters, members, factors)) return { ok: false, why: 'below-majority' };
  if (!votesOf(certificate).every(verify)) return { ok: false, why: 'bad-signature' };
  return { ok: true };
}

/** The votes in a certificate. For version 2 its voting set is needed; without it there are none. */
export function votesOf(certificate: Certificate, set?: VotingSet): readonly SignedVote[] {
  if (certificate.v === 2) return (set && votesInSet(certificate, set)) ?? [];
  const { network, model, age, version } = certificate;
  return certificate.signatures.map(({ voter, signature }) => ({
    vote: { v: 1, network, model, age, version, voter },
    signature,
  }));
}

/** A certificate for JSON, with signatures in hex. Of version 2 it has `set` instead of `charterSeq`. */
export interface CertificateJson {
  readonly v: 1 | 2;
  readonly network: string;
  readonly model: string;
  readonly age: number;
  readonly version: string;
  readonly charterSeq?: number;
  readonly set?: string;
  readonly signatures: readonly { readonly voter: string; readonly signature: string }[];
}

/** @param set the voting set of a certificate of version 2; without it no signatures are shown */
export function showCertificate(certificate: Certificate, set?: VotingSet): CertificateJson {
  const { v, network, model, age, version } = certificate;
  return {
    v,
    network,
    model,
    age,
    version,
    ...(certificate.v === 2 ? { set: certificate.set } : { charterSeq: certificate.charterSeq }),
    signatures: votesOf(certificate, set).map(({ vote, signature }) => ({
      voter: vote.voter,
      signature: Buffer.from(signature).toString('hex'),
    })),
  };
}

export function encodeCertificate(certificate: Certificate): Uint8Array {
  return encode(certificate);
}

/** Does not check signatures: {@link verifyCertificate} does that. Throws MalformedError. */
export function decodeCertificate(bytes: Uint8Array): Certificate {
  return decodeChecked(bytes, certificateSchema, { what: 'a certificate', maxBytes: MAX_CERTIFICATE_BYTES });
}

function sameVersion(a: Vote, b: Vote): boolean {
  return a.network === b.network && a.model === b.model && a.age === b.age && a.version === b.version;
}
