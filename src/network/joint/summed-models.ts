/** What `learning.secureSum` demands of an agreement. Pure. */
import { fieldAt, secureSumProblem, skippingProblem } from '../../api/index.ts';
import type { AgreedModel, Agreement } from './agreement.ts';

const FIELD = 'learning.secureSum';

/** Also for a spec that this release cannot read. */
export const isSummed = ({ spec }: Pick<AgreedModel, 'spec'>): boolean => fieldAt(spec, FIELD) === true;

export const skipsAbsent = ({ spec }: Pick<AgreedModel, 'spec'>): boolean =>
  fieldAt(spec, 'learning.skipAbsentOwners') === true;

/** Whether the parts of a secure sum count by their rows. */
export const sumsByRows = ({ spec }: Pick<AgreedModel, 'spec'>): boolean =>
  fieldAt(spec, 'learning.weighByRows') !== false && fieldAt(spec, 'learning.privacy') === undefined;

const namesake = ({ name }: AgreedModel, predecessor: Agreement | undefined): AgreedModel | undefined =>
  predecessor?.models.find((one) => one.name === name);

/** A name keeps its promise also if its model starts again under another uid. */
export function switchesSum(model: AgreedModel, predecessor: Agreement | undefined): boolean {
  return isSummed(namesake(model, predecessor) ?? model) !== isSummed(model);
}

/** Why an agreement cannot have one of its models. */
export function summedProblem(
  model: AgreedModel,
  { owners }: Agreement,
  predecessor: Agreement | undefined,
): string | undefined {
  if (switchesSum(model, predecessor))
    return `${FIELD} cannot be switched on or off once the Model exists: give the Model another name.`;
  if (isSummed(model) && sumsByRows(namesake(model, predecessor) ?? model) !== sumsByRows(model))
    return `learning.weighByRows cannot be changed with ${FIELD}, since sums with two kinds of shares can be solved for the changes of single owners: keep it as it was.`;
  if (skipsAbsent(model)) return skippingProblem(owners.length);
  return isSummed(model) ? secureSumProblem(owners.length) : undefined;
}
