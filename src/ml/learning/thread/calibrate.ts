import { hasCommonRounds, isOverconfident, isTabular } from '../../../api/index.ts';
import type { Sample } from '../../data/index.ts';
import type { Slot } from '../model/weight-layout.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import { Tally } from '../task/tally.ts';
import { fitScale, type ScoredRow } from '../task/temperature.ts';
import type { Calibrate } from './core/best-weights.ts';
import { Evaluator } from './evaluator.ts';
import type { Prepared } from './prepared.ts';

/**
 * For a classification with the preset tabular or with `learning.privacy`: fits a temperature to the validation rows, which are public
 * with privacy. It becomes part of the last layer, so voting, serving and exports need not know of it.
 */
export function calibrationOf({ options, compiled }: Prepared, validation: Sample | undefined): Calibrate | undefined {
  const { spec } = options.model;
  const isWanted = isTabular(spec)
    ? spec.task !== 'regression'
    : isOverconfident(spec) && spec.architecture.pretrained?.lora === undefined;
  const offset = lastLayerOf(compiled)?.offset;
  if (!isWanted || offset === undefined || validation === undefined) return undefined;
  const evaluator = new Evaluator(compiled);
  return (weights) => {
    const { scale, loss } = atBestScale(compiled, weights, validation);
    const flat = weights.slice();
    flat.set(scaled(weights.subarray(offset), scale), offset);
    // Voters check this loss, and a user's layers may go on after the last weights.
    return { flat, loss: isTabular(spec) ? loss : evaluator.evaluate(flat, validation).loss };
  };
}

/**
 * The loss by which weights compete for the best version. Results of common rounds cannot be calibrated, since all members must have the
 * same bits. So private ones get the loss that they would have after a calibration.
 */
export function validationLossOf({ options, compiled }: Prepared): (weights: Float32Array, rows: Sample) => number {
  const { spec } = options.model;
  if (hasCommonRounds(spec) && isOverconfident(spec))
    return (weights, rows) => atBestScale(compiled, weights, rows).loss;
  const evaluator = new Evaluator(compiled);
  return (weights, rows) => evaluator.evaluate(weights, rows).loss;
}

/** The kernel of the last layer, if the weights end with it and its bias. One unit stands for two classes. */
function lastLayerOf({ layout: { slots }, task }: Compiled): Slot | undefined {
  const [kernel, bias] = [slots.at(-2), slots.at(-1)];
  const units = kernel?.shape.length === 2 ? kernel.shape[1] : undefined;
  return (units === task.output.units || units === 1) && bias?.shape.length === 1 && bias.length === units
    ? kernel
    : undefined;
}

const scaled = (values: Float32Array, scale: number): Float32Array => values.map((value) => scale * value);

/** The factor for the logits that suits these rows best, and the loss with it. */
function atBestScale(
  compiled: Compiled,
  weights: Float32Array,
  sample: Sample,
): { readonly scale: number; readonly loss: number } {
  const rows: ScoredRow[] = [];
  new Evaluator(compiled).visit(weights, sample, {
    add: (logits, label) => rows.push({ logits: logits.slice(), label, weight: compiled.task.weight(label) }),
  });
  const scale = fitScale(rows);
  const tally = new Tally(compiled.task);
  for (const { logits, label } of rows) tally.add(scaled(logits, scale), label);
  return { scale, loss: tally.means().loss };
}
