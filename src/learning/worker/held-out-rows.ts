import { hasValidationRows, servingPolicyOf } from '../../api/index.ts';
import { DataError, type Dataset, defaultValidationRows, holdOut, type Rows } from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';

/**
 * Divides the rows that are not test rows into training and validation rows.
 * @throws DataError if nothing would be left to train on
 */
export function heldOutRows(table: Dataset, rows: Rows, spec: LearnableModelSpec): ReturnType<typeof holdOut> {
  const { seed, validationRows } = spec.data.split;
  const isNeeded = hasValidationRows(spec, servingPolicyOf(spec));
  const count = validationRows ?? (isNeeded ? defaultValidationRows(rows.length) : 0);
  if (count < rows.length) return holdOut(table, rows, count, seed);
  throw new DataError(
    'DataMalformed',
    `The data have ${rows.length} rows besides the test rows and data.split.validationRows is ${count}, so nothing is left to ` +
      'train on. Set it to about a tenth of the rows, or remove it.',
  );
}
