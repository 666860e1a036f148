import { REASONS } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Feature } from '../context/feature.ts';
import type { Refusal } from '../reconcile/refusal.ts';

const REFUSAL: Refusal = {
  reason: REASONS.Forbidden,
  message:
    'This operator sends no Secret that a Model names (refuseTokenSecrets). Remove architecture.pretrained.tokenSecretRef, ' +
    'and add a grant for the model to the fleet: docs/guides/remote-data.md, "Grants".',
};

/**
 * For `--refuse-token-secrets`. Pods may still mount a Secret from before, so validators are not told its name. The Model stays in the
 * charter, and so keeps its base and its versions. See ADR 45.
 */
export const refusedTokensFeature = (): Feature => ({
  charter: async () => [{ content: (content) => ({ ...content, models: content.models.map(withoutToken) }) }],
  model: { part: (_, { spec }) => (spec.architecture.pretrained?.tokenSecretRef ? { refusals: [REFUSAL] } : {}) },
});

function withoutToken(model: CharterModel): CharterModel {
  const { architecture } = model.spec;
  if (architecture.pretrained?.tokenSecretRef === undefined) return model;
  const { tokenSecretRef: _secret, ...pretrained } = architecture.pretrained;
  return { ...model, spec: { ...model.spec, architecture: { ...architecture, pretrained } } };
}
