/** The files that the owners of a study send each other. None of them binds anybody but by the signatures of an agreement. See ADR 140. */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { isRecord } from '../../../lib/base/index.ts';
import { profileSchema } from '../../../ml/data/index.ts';
import {
  type AgreedModel,
  agreedModelSchema,
  agreementsFileSchema,
  canonicalJson,
  cardSchema,
  checkEntries,
  decodeJson,
  encodeAgreements,
  ownerNameSchema,
  type SignedAgreement,
} from '../../../network/joint/index.ts';
import { MAX_OWNERS } from '../../../network/membership/index.ts';

export const MAX_FILE_BYTES = 4 * 1024 * 1024;

export const agreementFile = (name: string): string => `${name}-agreement.json`;
export const answerFile = (name: string, owner: string): string => `${name}-${owner}-answer.json`;

const names = z.array(z.string().min(1).max(253));

export const invitationSchema = z.strictObject({
  card: cardSchema,
  model: agreedModelSchema,
  /** Who is invited. Absent: any one owner, who makes the agreement. */
  partners: z
    .array(ownerNameSchema)
    .min(1)
    .max(MAX_OWNERS - 1)
    .exactOptional(),
  /** With it, the other owners are asked for theirs. */
  profile: profileSchema.exactOptional(),
  /** Whether the profiles of all replace the scaling in the model's schema. */
  poolsScaling: z.literal(true).exactOptional(),
});
export type Invitation = z.output<typeof invitationSchema>;

const answerSchema = z.strictObject({
  answers: z.strictObject({ name: z.string().max(253), spec: z.string().max(64) }),
  card: cardSchema,
  /** For each column of the schema, the frequent categories that it lacks. */
  categories: z.array(names.max(1000)).max(1000),
  classes: names.max(10_000),
  profile: profileSchema.exactOptional(),
});
export type Answer = z.output<typeof answerSchema>;

/** What an answer is for. Without the uid, it stays valid if the same Model is offered again. */
export const subjectOf = ({ name, spec }: AgreedModel): Answer['answers'] => ({
  name,
  spec: createHash('sha256').update(canonicalJson(spec)).digest('hex'),
});

const profilesSchema = z.array(z.strictObject({ owner: ownerNameSchema, profile: profileSchema })).max(MAX_OWNERS);
export type OwnerProfiles = z.output<typeof profilesSchema>;

/** The profiles are beside the agreements, so that they are neither signed nor kept for good. */
export interface AgreementFile {
  readonly agreements: readonly SignedAgreement[];
  readonly profiles: OwnerProfiles;
}

/** @throws MalformedError */
export const decodeInvitation = (text: string): Invitation =>
  decodeJson(text, invitationSchema, 'an invitation', MAX_FILE_BYTES);

/** @throws MalformedError */
export const decodeAnswer = (text: string): Answer => decodeJson(text, answerSchema, 'an answer', MAX_FILE_BYTES);

/** @throws MalformedError */
export function decodeAgreementFile(text: string): AgreementFile {
  if (text.trim() === '') return { agreements: [], profiles: [] };
  const schema = agreementsFileSchema.extend({ profiles: profilesSchema.default([]) });
  const { agreements, profiles } = decodeJson(text, schema, 'a file of agreements', MAX_FILE_BYTES);
  return { agreements: checkEntries(agreements), profiles };
}

/** @throws MalformedError */
export function decodeAnswerOrAgreements(text: string): Answer | AgreementFile {
  const json = text.trim() === '' ? {} : decodeJson(text, z.unknown(), 'a file of agreements', MAX_FILE_BYTES);
  return isRecord(json) && 'answers' in json ? decodeAnswer(text) : decodeAgreementFile(text);
}

export function encodeAgreementFile({ agreements, profiles }: AgreementFile): string {
  const text = encodeAgreements(agreements);
  return profiles.length === 0 ? text : `${text.trimEnd().slice(0, -1)},\n"profiles":${JSON.stringify(profiles)}}\n`;
}
