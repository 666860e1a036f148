/** What an owner has to know about a secure sum before it signs. See docs/guides/who-learns-what.md. Pure. */
import { fieldAt, leastOwnersOf, MIN_SUMMED_OWNERS } from '../../api/index.ts';
import { type AgreedModel, type Agreement, isSummed, skipsAbsent, sumsByRows } from '../../network/joint/index.ts';

/** For a Model with the field. What the others see is said among its other settings. */
export const sumSentences = (owners: number, goesOn: boolean): readonly string[] => [
  'The secure sum is experimental: no cryptographer has reviewed it.',
  goesOn
    ? `Any ${leastOwnersOf(owners)} of the ${owners} owners go on while the rest are away (learning.skipAbsentOwners). Sums with and without you show your change, and ${leastOwnersOf(owners) - 1} owners that collude can see it. Then only your noise protects your rows, and your epsilon still holds.`
    : `To see your change, ${owners === MIN_SUMMED_OWNERS ? 'both' : `all ${owners - 1}`} other owners would have to collude. If one of them stays out, the rest learn only the sum of its change and yours.`,
  'A sum hides whose row it is, but not that the row was used. It hardly hides an owner that has most rows, or a category that only one has.',
  goesOn
    ? 'All owners must be present at the start. Later, one that has been away takes part again when it is back.'
    : 'All owners must be present. While one is away, nobody trains.',
  'An owner that poisons the model or overstates its rows can no longer be found or limited.',
];

const namesOf = (models: readonly AgreedModel[]): string => models.map(({ name }) => name).join(', ');

/** It takes the place of the sentence that the others can go on without an owner. Undefined without a secure sum. */
export function presenceText({ models }: Agreement, canRemove: boolean): string | undefined {
  const summed = namesOf(models.filter(isSummed));
  if (summed === '') return undefined;
  const stop = `Each owner can stop the training of ${summed}, since a secure sum needs every seat${models.some(skipsAbsent) ? ' that is there' : ''}.`;
  return canRemove ? `${stop} The others can remove any one owner.` : stop;
}

/** The owners that only one of two agreements has, or that have another number of seats. Each seat can have rows of its own. */
function changedOwners(before: Agreement, after: Agreement): readonly string[] {
  const seatsIn = ({ owners }: Agreement, of: string) => owners.find(({ authority }) => authority === of)?.seats.length;
  const changed = [...before.owners, ...after.owners].filter(
    ({ authority }) => seatsIn(before, authority) !== seatsIn(after, authority),
  );
  return [...new Set(changed.map(({ owner }) => owner))];
}

const readsOwnRows = ({ spec }: AgreedModel): boolean =>
  spec.code !== undefined || fieldAt(spec, 'data.partition') === 'own';

/** How an agreement lets owners work out what the sums hide. @param earlier the agreements from the first to its predecessor */
export function exposureWarnings(agreement: Agreement, earlier: readonly Agreement[]): readonly string[] {
  const predecessor = earlier.at(-1);
  const isNew = ({ uid }: AgreedModel): boolean => !predecessor?.models.some((one) => one.uid === uid);
  const summed = agreement.models.filter(isSummed);
  const [fresh, kept] = [summed.filter(isNew), summed.filter((one) => !isNew(one))];
  const withSums = earlier.filter(({ models }) => models.some(isSummed));
  const sinceLast = predecessor === undefined ? [] : changedOwners(predecessor, agreement);
  const sinceAny = [...new Set(withSums.flatMap((one) => changedOwners(one, agreement)))];
  const plain = agreement.models.filter(
    (one) => !isSummed(one) && readsOwnRows(one) && (fresh.length > 0 || (isNew(one) && withSums.length > 0)),
  );
  const allSummed = [...withSums, agreement].flatMap(({ models }) => models.filter(isSummed));
  const reweighed = fresh.filter((one) => allSummed.some((other) => sumsByRows(other) !== sumsByRows(one)));
  return [
    reweighed.length > 0 &&
      `This can expose single owners: ${namesOf(reweighed)} weighs the owners otherwise than another Model with a secure sum. On the same rows, their sums can be solved for the parts.`,
    kept.length > 0 &&
      sinceLast.length > 0 &&
      `This exposes ${sinceLast.join(', ')}: the sums of ${namesOf(kept)} before and after this agreement differ by that part. Whoever sees both learns nearly as much about it as without a secure sum.`,
    fresh.length > 0 &&
      sinceAny.length > 0 &&
      `This can expose ${sinceAny.join(', ')}: ${namesOf(fresh)} starts with other owners or seats than an earlier Model with a secure sum. On the same rows, their sums differ by that part.`,
    plain.length > 0 &&
      `No secure sum protects ${namesOf(plain)}. There the others see your own weights and figures, so on the same rows they learn what the sums hide.`,
  ].filter((one) => one !== false);
}
