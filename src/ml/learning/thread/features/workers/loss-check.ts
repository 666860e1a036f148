/** The check of an outer step on validation rows. */

import { type Random, shuffle } from '../../../../../lib/base/index.ts';
import type { Sample } from '../../../../data/index.ts';
import type { LossCheck } from '../../../rounds/rounds.ts';
import type { Compiled } from '../../../runtime/compiled-model.ts';
import { Evaluator } from '../../evaluator.ts';

/** Two models are evaluated on this share of the rows that the host has trained on, which takes about that share of its time. */
const CHECKED_SHARE = 1 / 16;
/** A row of a language model has many tokens. */
const MIN_ROWS = { generation: 3, labelled: 32 } as const;

/** It draws other rows each time. Few rows are noisy, so a loss counts as higher only beyond two standard errors. */
export function lossCheckOf(compiled: Compiled, validation: Sample, random: Random): LossCheck {
  const { task } = compiled;
  const evaluator = new Evaluator(compiled);
  const positions = Int32Array.from({ length: validation.size }, (_, at) => at);
  const fewest = MIN_ROWS[task.lossName === 'tokenCrossEntropy' ? 'generation' : 'labelled'];
  return (next, own, trained) => {
    const sample = validation.subset(shuffle(positions, random).subarray(0, Math.max(fewest, trained * CHECKED_SHARE)));
    const lossesOf = (weights: Float32Array): readonly number[] => {
      const losses: number[] = [];
      evaluator.visit(weights, sample, {
        add: (outputs, label) => losses.push(task.weight(label) * task.loss(outputs, label)),
      });
      return losses;
    };
    const before = lossesOf(own);
    const rises = lossesOf(next).map((loss, row) => loss - (before[row] as number));
    const total = rises.reduce((sum, rise) => sum + rise, 0);
    const squares = rises.reduce((sum, rise) => sum + (rise - total / rises.length) ** 2, 0);
    // NaN counts as higher.
    return !(total <= 2 * Math.sqrt((squares * rises.length) / Math.max(1, rises.length - 1)));
  };
}
