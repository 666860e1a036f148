import { createHash } from 'node:crypto';
import { z } from 'zod';
import { decodeChecked, encode, MalformedError } from '../../../lib/codec/index.ts';
import { canonicalVersion } from '../schemas.ts';
import { type SignedVote, storedVoteSchema, verifyVote } from '../votes/vote.ts';

const MAX_EVIDENCE_BYTES = 4 * 1024;

const evidenceSchema = z
  .strictObject({ v: z.union([z.literal(1), z.literal(2)]), a: storedVoteSchema, b: storedVoteSchema })
  .readonly();

/** Two different votes of one key for one (network, model, age). Anybody can verify it without further data. */
export type Evidence = z.infer<typeof evidenceSchema>;

/** Makes evidence from two votes, in any order, if they contradict each other. */
export function evidenceOf(one: SignedVote, other: SignedVote): Evidence | undefined {
  const [a, b] = one.vote.version < other.vote.version ? [one, other] : [other, one];
  const evidence: Evidence = { v: formatOf(a, b), a, b };
  return verifyEvidence(evidence) ? evidence : undefined;
}

/** Two votes of version 1 make evidence of version 1, which older releases can read. */
const formatOf = (a: SignedVote, b: SignedVote): Evidence['v'] => (a.vote.v === 1 && b.vote.v === 1 ? 1 : 2);

export function verifyEvidence({ v, a, b }: Evidence): boolean {
  return (
    v === formatOf(a, b) &&
    a.vote.voter === b.vote.voter &&
    a.vote.network === b.vote.network &&
    a.vote.model === b.vote.model &&
    a.vote.age === b.vote.age &&
    a.vote.version < b.vote.version &&
    areTwoVersions(a.vote.version, b.vote.version) &&
    verifyVote(a) &&
    verifyVote(b)
  );
}

/** Whether two texts name different versions. Two spellings of one CID do not, since one signature holds for both. */
export const areTwoVersions = (one: string, other: string): boolean =>
  (canonicalVersion(one) ?? one) !== (canonicalVersion(other) ?? other);

/**
 * Whether evidence is against a member of a network, for a vote in that network. Only such evidence counts, because anybody can generate keys that vote
 * twice.
 */
export function isAgainstMember({ a }: Evidence, charter: MembersOfNetwork | undefined): boolean {
  const { network, voter } = a.vote;
  if (charter === undefined || network !== (charter.joint?.id ?? charter.chain?.network ?? charter.network))
    return false;
  return charter.members.some(({ stakeKey }) => stakeKey === voter);
}

/** The part of a charter that says who votes in which network. */
export interface MembersOfNetwork {
  readonly network: string;
  /** Votes of a network with a chain carry the name of its deployment. */
  readonly chain?: { readonly network: string };
  /** Votes of a joint network carry its id instead of the name. */
  readonly joint?: { readonly id: string };
  readonly members: readonly { readonly stakeKey: string }[];
}

/** Identifies a double vote. It is the same for any two votes of the voter for one height, so evidence for it is stored once. */
export function evidenceId({ a }: Evidence): string {
  const { network, model, age, voter } = a.vote;
  return createHash('sha256')
    .update(encode([network, model, age, voter]))
    .digest('hex')
    .slice(0, 32);
}

export function encodeEvidence(evidence: Evidence): Uint8Array {
  return encode(evidence);
}

/** Both votes are for one version. Release 0.2.0 took two spellings of one vote for evidence, and passes it on unchanged. */
export class SameVersionError extends MalformedError {
  constructor() {
    super('evidence', 'the two votes do not contradict each other: both are for the same version');
  }
}

/** Makes evidence from two votes that are said to contradict each other. @throws MalformedError if they do not */
export function checkedEvidence(one: SignedVote, other: SignedVote): Evidence {
  if (formatOf(one, other) === 2 && !areTwoVersions(one.vote.version, other.vote.version)) throw new SameVersionError();
  const evidence = evidenceOf(one, other);
  if (evidence === undefined)
    throw new MalformedError('evidence', 'the two votes do not contradict each other, or a signature is wrong');
  return evidence;
}

/** Throws MalformedError when the bytes are not valid evidence. */
export function decodeEvidence(bytes: Uint8Array): Evidence {
  const { v, a, b } = decodeChecked(bytes, evidenceSchema, { what: 'evidence', maxBytes: MAX_EVIDENCE_BYTES });
  if (v !== formatOf(a, b)) throw new MalformedError('evidence', `its votes do not belong to version ${v}`);
  return checkedEvidence(a, b);
}
