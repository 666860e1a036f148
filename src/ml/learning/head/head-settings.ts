import { hasOwnProbe, hasValidationRows, servingPolicyOf, settingsOf } from '../../../api/index.ts';
import { type SafeText, safe, sharedSizesOf } from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';

/**
 * Embeddings of length 1 are multiplied by this. It is about the most at which the default optimizer is stable if all of them point
 * in nearly the same direction, as those of RoBERTa do. It is not fitted to the data, since embeddings differ between processors.
 */
const INPUT_FACTOR = { classification: 12, regression: 3 } as const;

export interface HeadSettings {
  /** The spec that is in effect: a linear model, with defaults that suit it. */
  readonly spec: LearnableModelSpec;
  /** Divisor of the embeddings. */
  readonly scale: number;
  /** Sentences for the user. */
  readonly notes: readonly SafeText[];
}

/** How a head is trained. It depends only on the spec and the number of shared rows, so it is the same on all validators. Pure. */
export function headSettings(given: LearnableModelSpec, rows: number): HeadSettings {
  const { data, learning, task } = given;
  const split = splitOf(given, rows);
  const optimizer = settingsOf(given).optimizer;
  const isCut = split.testRows !== data.split.testRows;
  return {
    spec: {
      ...given,
      architecture: { preset: 'logistic' },
      data: { ...data, split },
      learning: { ...learning, optimizer },
    },
    scale: 1 / INPUT_FACTOR[task === 'regression' ? task : 'classification'],
    notes: isCut
      ? [safe`${split.testRows} of the ${rows} rows are test rows. For another number, set data.split.testRows.`]
      : [],
  };
}

/** A Model without `maxTestRows` has at most as many test rows as its placeholder says, and no minimum of validation rows. */
function splitOf(spec: LearnableModelSpec, rows: number): LearnableModelSpec['data']['split'] {
  const { split, partition } = spec.data;
  if (hasOwnProbe(spec.data) || split.given === true || split.maxTestRows !== undefined) return split;
  const { testRows, validationRows } = sharedSizesOf(rows, partition, split.testRows, settingsOf(spec).testRows);
  const isChosen = partition === 'own' && split.validationRows === undefined && rows - testRows > 1;
  if (!isChosen || !hasValidationRows(spec, servingPolicyOf(spec))) return { ...split, testRows };
  return { ...split, testRows, validationRows };
}
