import { isTabular } from '../../../api/index.ts';
import type { Sample } from '../../data/index.ts';
import type { Slot } from '../model/weight-layout.ts';
import { Tally } from '../task/tally.ts';
import { fitScale, type ScoredRow } from '../task/temperature.ts';
import type { Calibrate } from './core/best-weights.ts';
import { Evaluator } from './evaluator.ts';
import type { Prepared } from './prepared.ts';

/**
 * For a classification with the preset tabular: fits a temperature to the validation rows, which are public with `learning.privacy`.
 * It becomes part of the last layer, so voting, serving and exports need not know of it.
 */
export function calibrationOf({ options, compiled }: Prepared, validation: Sample | undefined): Calibrate | undefined {
  const { spec } = options.model;
  if (!isTabular(spec) || spec.task === 'regression' || validation === undefined) return undefined;
  const evaluator = new Evaluator(compiled);
  // The weights end with the kernel and the bias of the last layer.
  const { offset } = compiled.layout.slots.at(-2) as Slot;
  return (weights) => {
    const rows: ScoredRow[] = [];
    evaluator.visit(weights, validation, {
      add: (logits, label) => rows.push({ logits: logits.slice(), label, weight: compiled.task.weight(label) }),
    });
    const scale = fitScale(rows);
    const scaled = (values: Float32Array): Float32Array => values.map((value) => scale * value);
    const tally = new Tally(compiled.task);
    for (const { logits, label } of rows) tally.add(scaled(logits), label);
    const flat = weights.slice();
    flat.set(scaled(weights.subarray(offset)), offset);
    return { flat, loss: tally.means().loss };
  };
}
