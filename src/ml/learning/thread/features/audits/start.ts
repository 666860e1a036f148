import type { Audits } from '../../../audit/audits.ts';
import type { BuiltInModel, FeatureContext } from '../../built-in-model.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import { auditedSteps } from './audited-steps.ts';
import type { auditOperations } from './operations.ts';

type AuditExtension = ExtensionFor<typeof auditOperations>;

const UNAUDITED: AuditExtension = {
  handlers: () => ({
    takeClaims: () => [],
    openClaim: () => undefined,
    repeat: () => ({ verdict: 'incomparable', why: 'this validator does not audit the model' }),
  }),
};

/** The self-test of the audits overwrites the weights in the compiled model. @throws DataError */
export async function startAudits(context: FeatureContext): Promise<AuditExtension> {
  const { given, prepared, model } = context;
  if (given.model.spec.learning.audit === undefined || given.audit === undefined) return UNAUDITED;
  // It imports keys and libp2p, which other Models should not pay for in time and memory.
  const { prepareAudits } = await import('./prepare-audits.ts');
  const audits = await prepareAudits(context, given.audit);
  if ('reason' in audits) return { ...UNAUDITED, facts: { audit: { unaudited: audits } } };
  return audited(audits, model, prepared.oversight?.firstClaimedAge);
}

function audited(audits: Audits, model: BuiltInModel, firstClaimedAge: number | undefined): AuditExtension {
  return {
    facts: { audit: { terms: audits.terms }, maxStateBytes: audits.stateBytes },
    steps: () => auditedSteps(model.stepContext, audits, firstClaimedAge),
    participant: { limitsGrowth: true, sentTrained: (payload, frame) => audits.sent(payload, frame) },
    handlers: ({ participant }) => ({
      takeClaims: () => audits.takeClaims(),
      openClaim: (claim, committed) => audits.openClaim(claim, committed),
      repeat: (update) => audits.repeat(update, { weights: participant.own.flat, validators: model.validators }),
    }),
  };
}
