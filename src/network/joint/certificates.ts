import { ModelSpec } from '../../api/index.ts';
import { type Certificate, type SetCertificateCheck, type VotingSet, verifyInSet } from '../trust/index.ts';
import type { AgreedModel, Agreement, SignedAgreement } from './agreement.ts';
import { mergeAgreements } from './merge.ts';
import { factorsOfAgreement, quorumOf, votingSetOfAgreement } from './seats.ts';
import { history, isComplete, newestFirst } from './succession.ts';

export type JointCertificateCheck =
  | { readonly ok: true; readonly agreement: Agreement; readonly model: AgreedModel; readonly set: VotingSet }
  | Exclude<SetCertificateCheck, { ok: true }>
  | { readonly ok: false; readonly why: 'no-agreement' | 'other-network' | 'other-model' };

/**
 * Verifies a certificate with nothing but agreements, whose signatures are verified too. It is valid if a quorum of the seats of a complete
 * agreement has signed it, with the majority by its factors, for a model of that agreement.
 * The result names the newest such agreement.
 */
export async function verifyJointCertificate(
  list: readonly SignedAgreement[],
  certificate: Certificate,
): Promise<JointCertificateCheck> {
  const complete = history(await mergeAgreements(list)).filter(isComplete);
  if (complete.length === 0) return { ok: false, why: 'no-agreement' };
  if (certificate.network !== complete[0]?.id) return { ok: false, why: 'other-network' };
  let failure: JointCertificateCheck = { ok: false, why: 'other-model' };
  for (const { agreement } of complete.sort(newestFirst)) {
    const model = agreement.models.find(({ uid }) => uid === certificate.model);
    if (model === undefined) continue;
    if (certificate.v !== 2) return { ok: false, why: 'other-set' };
    const set = votingSetOfAgreement(agreement);
    const minimumVoters = ModelSpec.safeParse(model.spec).data?.versions.minimumVoters ?? 1;
    const factors = [factorsOfAgreement(agreement)];
    const check = verifyInSet(certificate, set, { quorum: quorumOf(agreement), minimumVoters }, { factors });
    if (check.ok) return { ok: true, agreement, model, set };
    if (failure.why === 'other-model' || check.why !== 'other-set') failure = check;
  }
  return failure;
}
