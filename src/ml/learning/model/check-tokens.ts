import { concat, DataError, type Dataset, fromData, isToken, ModelError, safe, type Tables } from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';
import { vocabularyOf } from './topology.ts';

/** Rows that are read at once. */
const ROWS = 256;

/**
 * For models of token ids: checks that the embedding has every id in the data.
 * @throws DataError that names the row; ModelError if `data.scale` is set
 */
export function checkTokens({ shared, own }: Tables, { architecture, data }: LearnableModelSpec): void {
  const vocabulary = vocabularyOf(architecture);
  if (vocabulary === undefined) return;
  if (data.scale !== undefined && Number(data.scale) !== 1) {
    throw new ModelError(
      `data.scale is ${data.scale}, but the features are token ids, which cannot be scaled. Remove data.scale.`,
    );
  }
  checkTable(shared, vocabulary);
  if (own !== undefined) checkTable(own, vocabulary);
}

function checkTable(table: Dataset, vocabulary: number): void {
  for (let start = 0; start < table.rows; start += ROWS) {
    const length = Math.min(ROWS, table.rows - start);
    const features = table.read(Int32Array.from({ length }, (_, i) => start + i));
    const at = features.findIndex((value) => !isToken(value, vocabulary));
    if (at < 0) continue;
    const row = start + Math.floor(at / table.columns);
    throw new DataError(
      'DataMalformed',
      concat(
        safe`Record ${row} has ${fromData(features[at])} at position ${at % table.columns}, but token ids must be whole numbers from 0 to `,
        safe`${vocabulary - 1}. Fix the record, or create a new Model with a larger vocabulary.`,
      ),
    );
  }
}
