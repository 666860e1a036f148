/** Where the heights and the ages of a model go on after its versions were lost. Pure. See ADR 99. */
import { everyAgeOf, type ModelSpec } from '../../api/index.ts';
import type { CharterModel } from './charter.ts';

/** A key without a record of its votes skips the height after the last version, and only listens at two more. See ADR 15. */
const SKIPPED_HEIGHTS = 3;

type Model = Pick<CharterModel, 'spec' | 'certified' | 'isLost'>;

/** The first height at which keys that have lost their records vote again. @param lostAge the number of the lost version */
export function heightAfterLoss(lostAge: number, spec: ModelSpec): number {
  const everyAge = everyAgeOf(spec);
  return (Math.ceil(lostAge / everyAge) + SKIPPED_HEIGHTS + 1) * everyAge;
}

/** The lowest height that may be voted on. It is 0 unless the charter says that the version is lost. */
export const firstHeightOf = ({ spec, certified, isLost }: Model): number =>
  isLost === true && certified !== undefined ? heightAfterLoss(certified.age, spec) : 0;

/** Whether the age must be the true number of updates: the length of the run, its learning rate or its claims follow from it. */
export const needsTrueAge = ({ learning: { epochs, audit, optimizer } }: ModelSpec): boolean =>
  [epochs, audit, optimizer.decaySteps, optimizer.schedule].some((field) => field !== undefined);

/**
 * The age from which new weights count their updates, so that their first version is due after `versions.everyAge` of them. For example,
 * after the loss of version 5000 with an `everyAge` of 100, training starts at age 5300, and the next version is 5400.
 */
export const startAgeOf = (model: Model): number =>
  needsTrueAge(model.spec) ? 0 : Math.max(0, firstHeightOf(model) - everyAgeOf(model.spec));
