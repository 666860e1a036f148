import { everyAgeOf, hasOwnProbe, sparesChecks } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelRules } from '../../network/trust/index.ts';

/** How the versions of a Model are certified. @param hasOtherOwners whether its network is joint, or has a chain */
export function votingRulesOf(spec: CharterModel['spec'], hasOtherOwners: boolean): ModelRules {
  const isAdapter = spec.architecture.pretrained?.lora !== undefined;
  return {
    ...spec.versions,
    everyAge: everyAgeOf(spec),
    isSlow: isAdapter || spec.code !== undefined,
    sharesChecks: sparesChecks(spec) && !hasOwnProbe(spec.data) && !hasOtherOwners,
  };
}
