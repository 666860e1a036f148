import type { Audits } from '../../../audit/audits.ts';
import type { StepPolicy } from '../../core/trainable.ts';
import { plainSteps, type StepContext, trainOn } from '../../step-policy.ts';

/** Trains on the rows that `audits` selects, and plainly if it cannot claim an update. @param firstClaimedAge see Oversight */
export function auditedSteps(context: StepContext, audits: Audits, firstClaimedAge = 0): StepPolicy {
  const { rows } = context;
  let isUnclaimed = false;
  return {
    train(weights, age) {
      const partition = rows.hasUserRows || age < firstClaimedAge ? undefined : rows.partition;
      const claimed = audits.train(weights, age, partition, (batchAt) => trainOn(context, batchAt)(weights, age));
      isUnclaimed = claimed === undefined;
      return claimed ?? plainSteps(context).train(weights, age);
    },
    update(run) {
      const updated = run();
      return isUnclaimed ? { ...updated, isUnclaimed } : updated;
    },
  };
}
