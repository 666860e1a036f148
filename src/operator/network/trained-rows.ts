/** Keeps the count of rows that `learning.epochs` needs when a fleet or a batch changes. Pure. */
import { loraSettingsOf } from '../../api/index.ts';
import { type CharterModel, type Member, trainersOf } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';

/** @param next the entry of the Model in the next charter */
export function trainedRowsOf(
  { status }: Pick<Model, 'status'>,
  next: CharterModel,
  validators: readonly Member[],
  recorded: readonly CharterModel[],
): Pick<CharterModel, 'trained'> {
  if (next.spec.learning.epochs === undefined) return {};
  const rowsPerStep = loraSettingsOf(next.spec).batchSize * trainersOf(validators, next).length;
  const last = recorded.find(({ uid }) => uid === next.uid)?.trained;
  // Validators report the age 0 while they load.
  const updates = status?.updates || (status?.bestVersion?.updates ?? 0);
  if (last === undefined || (status?.lostVersion !== undefined && updates < last.age))
    return { trained: { age: 0, rows: 0, rowsPerStep } };
  if (rowsPerStep === last.rowsPerStep || rowsPerStep === 0) return { trained: last };
  const age = Math.max(last.age, updates);
  // Ages are reported by peers, and a larger number would prevent the charter.
  const rows = Math.min(Number.MAX_SAFE_INTEGER, last.rows + (age - last.age) * last.rowsPerStep);
  return { trained: { age, rows, rowsPerStep } };
}
