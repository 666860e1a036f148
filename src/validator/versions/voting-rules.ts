import { everyAgeOf, hasOwnProbe, trainsInRounds } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelRules } from '../../network/trust/index.ts';

/** How the versions of a Model are certified. @param isPaid whether its network has a chain */
export function votingRulesOf(spec: CharterModel['spec'], isPaid: boolean): ModelRules {
  const isAdapter = spec.architecture.pretrained?.lora !== undefined;
  return {
    ...spec.versions,
    everyAge: everyAgeOf(spec),
    isSlow: isAdapter || spec.code !== undefined,
    sharesChecks: isAdapter && trainsInRounds(spec) && !hasOwnProbe(spec.data) && !isPaid,
  };
}
