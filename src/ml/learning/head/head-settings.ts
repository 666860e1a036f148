import {
  chosen,
  chosenTestRows,
  DEFAULT_OPTIMIZER,
  DEFAULT_TEST_ROWS,
  HEAD_OPTIMIZER,
  hasOwnProbe,
  hasValidationRows,
  servingPolicyOf,
} from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { REFERENCE_ROWS, type SafeText, safe } from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';

/**
 * Embeddings of length 1 are multiplied by this. It is about the most at which the default optimizer is stable if all of them point
 * in nearly the same direction, as those of RoBERTa do. It is not fitted to the data, since embeddings differ between processors.
 */
const INPUT_FACTOR = { classification: 12, regression: 3 } as const;
/** The default number of test rows is cut to this share of small data. With partition `own`, no shared row is needed for training. */
const MAX_TEST_SHARE = { shared: 1 / 5, own: 1 / 2 } as const;
/** With partition `own`, this many shared rows at most are validation rows. */
const MAX_VALIDATION_ROWS = 2000;

type Optimizer = LearnableModelSpec['learning']['optimizer'];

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
  const optimizer = optimizerOf(learning.optimizer);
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

function optimizerOf(given: Optimizer): Optimizer {
  if (deepEqual(given, DEFAULT_OPTIMIZER)) return { ...given, weightDecay: HEAD_OPTIMIZER.weightDecay };
  return chosen(given, 'learningRate') === undefined
    ? { ...given, learningRate: HEAD_OPTIMIZER.learningRate[given.name] }
    : given;
}

function splitOf(spec: LearnableModelSpec, rows: number): LearnableModelSpec['data']['split'] {
  const { split, partition } = spec.data;
  if (hasOwnProbe(spec.data) || split.given === true) return split;
  const most = Math.ceil(rows * MAX_TEST_SHARE[partition === 'own' ? 'own' : 'shared']);
  const testRows = chosenTestRows(split) ?? Math.min(DEFAULT_TEST_ROWS, most);
  const left = rows - testRows;
  const isChosen = partition === 'own' && split.validationRows === undefined && left > 1;
  if (!isChosen || !hasValidationRows(spec, servingPolicyOf(spec))) return { ...split, testRows };
  // A tenth of a small shared file would choose the best version by chance. The reference set gets the rest.
  const spare = Math.min(MAX_VALIDATION_ROWS, Math.max(left - REFERENCE_ROWS, Math.floor(left / 2)));
  return { ...split, testRows, validationRows: spare };
}
