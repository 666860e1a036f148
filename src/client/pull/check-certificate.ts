/** Checks certificates from validators against the charter. Pure. */
import { z } from 'zod';
import {
  type Charter,
  type CharterModel,
  currentMembers,
  factorsOfHeight,
  isVersionName,
  isVouchedFor,
  trainersOf,
  votingRuleAt,
} from '../../network/membership/index.ts';
import {
  type Certificate,
  MAX_SIGNATURES,
  type MemberCertificate,
  memberCertificateSchema,
  parseQuorum,
  type SetCertificate,
  type VotingSet,
  verifyCertificate,
  votesOf,
} from '../../network/trust/index.ts';
import { count as countText } from '../numbers.ts';
import { chunkRanges, count, printableText } from '../pod/shapes.ts';
import { inputSchema } from './agree-input.ts';
import { readSetAnswer, setAnswerFields } from './set-answer.ts';

/** A certificate in JSON, with signatures in hex. */
const certificateSchema = z
  .looseObject({
    signatures: z
      .array(
        z.object({
          voter: z.string(),
          signature: z
            .string()
            .regex(/^[0-9a-f]{128}$/)
            .transform((hex) => new Uint8Array(Buffer.from(hex, 'hex'))),
        }),
      )
      .max(MAX_SIGNATURES),
  })
  .transform((shown, context): MemberCertificate => {
    const parsed = memberCertificateSchema.safeParse(shown);
    if (parsed.success) return parsed.data;
    context.addIssue({ code: 'custom', message: z.prettifyError(parsed.error) });
    return z.NEVER;
  });

/** The used part of `GET /v1/models/<name>/certificate`. Members and quorum are taken from the charter, not from this answer. */
const answerFields = z.object({
  input: inputSchema.optional(),
  served: z.object({ cid: printableText(128) }).optional(),
  holders: z.array(z.object({ name: printableText(253), chunks: count, ranges: chunkRanges.optional() })).max(2000),
});

export const responseSchema = z.union([
  answerFields.extend({ certificate: certificateSchema }),
  answerFields.extend(setAnswerFields).transform(readSetAnswer),
]);

/** What a certificate has to match. */
export interface Expected {
  readonly charter: Charter;
  readonly model: CharterModel;
  /** CID of the requested version. Undefined for any. */
  readonly version: string | undefined;
  /** Unix seconds. */
  readonly now: number;
}

/** The name of a signer that the charter no longer lists. */
const FORMER_VALIDATOR = 'a validator that has left';
/** More signers than this are counted, not named. */
const MAX_NAMES = 4;

/** A validator of the charter, and whether it signed. */
export interface Signer {
  readonly name: string;
  readonly peerId: string;
  readonly stakeKey: string;
  readonly weight: number;
  readonly signed: boolean;
}

/** A certificate that passed the check. */
export interface Certified {
  readonly certificate: Certificate;
  /** The voters of a certificate of version 2. */
  readonly votingSet?: VotingSet;
  readonly signers: readonly Signer[];
  /** Too few of the signers are still members, but the charter confirms the version. */
  readonly isVouchedFor: boolean;
}

/** The certificate, or why it was rejected. */
export type Checked = Certified | { readonly refusal: string };

/** Checks a certificate of either version. @param votingSet the voters of a certificate of version 2, as the validator claims */
export function check(shown: Certificate, expected: Expected, votingSet?: VotingSet): Checked {
  const { charter, model, version } = expected;
  if (!isVersionName(charter, shown.network) || shown.model !== model.uid)
    return { refusal: 'it is for another model' };
  if (version !== undefined && shown.version !== version) return { refusal: 'it is for another version' };
  return shown.v === 2 ? checkInSet(shown, votingSet, expected) : checkAmongMembers(shown, expected);
}

/** The charter names the voting set of each height by its digest. */
function checkInSet(
  certificate: SetCertificate,
  votingSet: VotingSet | undefined,
  { charter, model }: Expected,
): Checked {
  const rule = votingRuleAt(model.voting, certificate.age);
  const set = votingSet?.digest === certificate.set ? votingSet : undefined;
  const members = new Map(charter.members.map((member) => [member.stakeKey, member]));
  const voters = new Set(votesOf(certificate, set).map(({ vote }) => vote.voter));
  const signers = (set?.voters ?? []).map(({ stakeKey, weight }) => ({
    name: members.get(stakeKey)?.name ?? FORMER_VALIDATOR,
    peerId: members.get(stakeKey)?.peerId ?? '',
    stakeKey,
    weight,
    signed: voters.has(stakeKey),
  }));
  const checked = { certificate, signers, ...(set === undefined ? {} : { votingSet: set }) };
  const isNamed = rule.kind === 'set' && rule.digest === certificate.set;
  const factors = factorsOfHeight(charter, model, certificate.age);
  const outcome = verifyCertificate(certificate, [], model.spec.versions, { set, factors });
  if (isNamed && outcome.ok) return { ...checked, isVouchedFor: false };
  if (isVouchedFor(certificate, model)) return { ...checked, isVouchedFor: true };
  if (!isNamed) return { refusal: `the charter does not name its voting set for age ${certificate.age}` };
  if (!outcome.ok && outcome.why === 'below-majority') return { refusal: NO_MAJORITY };
  return {
    refusal: outcome.ok || outcome.why !== 'below-quorum' ? 'its signatures are invalid' : tooFew(signers, model),
  };
}

/**
 * Checks whether enough of the charter's voting weight signed. Signatures of validators that have left do not count. If too few
 * signers remain, as after scaling down, the charter itself may confirm the version.
 */
function checkAmongMembers(shown: MemberCertificate, { charter, model, now }: Expected): Checked {
  const members = trainersOf([...currentMembers(charter, now).values()], model);
  const keys = new Set(members.map(({ stakeKey }) => stakeKey));
  const certificate = { ...shown, signatures: shown.signatures.filter(({ voter }) => keys.has(voter)) };
  const { versions } = model.spec;
  const outcome = verifyCertificate(certificate, members, versions, {
    factors: factorsOfHeight(charter, model, shown.age),
  });
  const voters = new Set(certificate.signatures.map(({ voter }) => voter));
  const signers = members.map(({ name: node, peerId, stakeKey, weight }) => ({
    name: node,
    peerId,
    stakeKey,
    weight,
    signed: voters.has(stakeKey),
  }));
  if (outcome.ok) return { certificate, signers, isVouchedFor: false };
  if (isVouchedFor(shown, model)) return { certificate, signers, isVouchedFor: true };
  if (outcome.why === 'below-majority') return { refusal: NO_MAJORITY };
  if (outcome.why !== 'below-quorum') return { refusal: `its signatures are invalid (${outcome.why})` };
  return { refusal: tooFew(signers, model) };
}

const NO_MAJORITY = 'its signers have enough stake, but not more than half of stake times factor';

const tooFew = (signers: readonly Signer[], { spec: { versions } }: CharterModel): string =>
  `validators with ${votesText(signers)} signed it, ` +
  `${versions.quorum} and at least ${versions.minimumVoters} of them are needed`;

/** Votes that signed and the required share: `4 of 4 votes, 2/3 needed`. */
export function signedText(signers: readonly Signer[], quorum: string): string {
  const { numerator, denominator } = parseQuorum(quorum);
  return `${votesText(signers)}, ${numerator}/${denominator} needed`;
}

/**
 * Who signed, as in `flock-0, flock-1 and 2 validators that have left`.
 * @param isVouchedFor some signers have left, also if the certificate does not tell how many
 */
export function signersText(signedBy: readonly string[], isVouchedFor: boolean): string {
  const names = signedBy.filter((name) => name !== FORMER_VALIDATOR);
  const former = signedBy.length - names.length;
  const parts = [names.length > MAX_NAMES ? `${countText(names.length)} validators` : names.join(', ')];
  if (former > 0) parts.push(former === 1 ? FORMER_VALIDATOR : `${countText(former)} validators that have left`);
  else if (isVouchedFor) parts.push('validators that have left');
  return parts.filter((part) => part !== '').join(' and ');
}

function votesText(signers: readonly Signer[]): string {
  const votes = (some: readonly Signer[]): number => some.reduce((sum, { weight }) => sum + weight, 0);
  return `${votes(signers.filter(({ signed }) => signed))} of ${votes(signers)} votes`;
}
