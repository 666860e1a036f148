/** Checks a certificate in its JSON form with nothing but agreements. */
import { z } from 'zod';
import { readSetAnswer, setAnswerFields } from '../../client/pull/set-answer.ts';
import {
  type AgreedModel,
  type Agreement,
  type JointCertificateCheck,
  resolveAgreements,
  type SignedAgreement,
  seatsOf,
  verifyJointCertificate,
  votingSetOfAgreement,
} from '../../network/joint/index.ts';
import { type SetCertificate, votesOf } from '../../network/trust/index.ts';

export type ShownCertificate = z.input<typeof setAnswerFields.certificate>;

export interface ValidCertificate {
  readonly certificate: SetCertificate;
  /** The newest agreement that has these seats and this model. */
  readonly agreement: Agreement;
  readonly model: AgreedModel;
  /** Names of seats. */
  readonly signedBy: readonly string[];
}

const answerSchema = z.object(setAnswerFields).transform(readSetAnswer);

const REASONS: Readonly<Record<Extract<JointCertificateCheck, { ok: false }>['why'], string>> = {
  'no-agreement': 'the file has no agreement with all signatures',
  'other-network': 'it is for another network',
  'other-model': 'it is for a model that is in none of the agreements',
  'other-set': 'its voters are not the seats of one of the agreements',
  'wrong-bitmap': 'it is malformed',
  'bad-signature': 'a signature is wrong',
  'below-quorum': 'too few seats have signed it',
  'below-majority': 'its signers do not have more than half of weight times factor',
};

/** @param list a merged list */
export async function checkShownCertificate(
  list: readonly SignedAgreement[],
  shown: ShownCertificate,
): Promise<ValidCertificate | { readonly refusal: string }> {
  if (resolveAgreements(list).current === undefined) return { refusal: REASONS['no-agreement'] };
  const set = list.map(({ agreement }) => votingSetOfAgreement(agreement)).find(({ digest }) => digest === shown.set);
  const certificate = set && answerSchema.safeParse({ certificate: shown, votingSet: set }).data?.certificate;
  if (certificate === undefined) return { refusal: REASONS[set === undefined ? 'other-set' : 'wrong-bitmap'] };
  // A voter that is no seat would be dropped without notice.
  if (certificate.signatures.length !== shown.signatures.length) return { refusal: REASONS['other-set'] };
  const check = await verifyJointCertificate(list, certificate);
  if (!check.ok) return { refusal: REASONS[check.why] };
  const { agreement, model } = check;
  const voters = new Set(votesOf(certificate, check.set).map(({ vote }) => vote.voter));
  const signedBy = seatsOf(agreement).flatMap(({ stakeKey, name }) => (voters.has(stakeKey) ? name : []));
  return { certificate, agreement, model, signedBy };
}
