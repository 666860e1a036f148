import { servingPolicyOf } from '../../api/index.ts';
import { DataError, type Dataset, defaultValidationRows, holdOut, type Rows } from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';

/**
 * Divides the rows that are not test rows into training and validation rows. A model that serves its latest weights has no
 * validation rows, unless its spec asks for them or for early stopping.
 * @throws DataError if nothing would be left to train on
 */
export function heldOutRows(table: Dataset, rows: Rows, spec: LearnableModelSpec): ReturnType<typeof holdOut> {
  const { seed, validationRows } = spec.data.split;
  const isNeeded = servingPolicyOf(spec).kind !== 'latest' || spec.learning.earlyStopping !== undefined;
  const count = validationRows ?? (isNeeded ? defaultValidationRows(rows.length) : 0);
  if (count < rows.length) return holdOut(table, rows, count, seed);
  throw new DataError(
    'DataMalformed',
    `The data have ${rows.length} rows besides the test rows and data.split.validationRows is ${count}, so nothing is left to ` +
      'train on. Set it to about a tenth of the rows, or remove it.',
  );
}
