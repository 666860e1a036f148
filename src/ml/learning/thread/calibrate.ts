import { hasCommonRounds, hasOwnProbe, isCalibrated, isOverconfident, isTabular } from '../../../api/index.ts';
import type { Sample } from '../../data/index.ts';
import type { Slot } from '../model/weight-layout.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import { Tally } from '../task/tally.ts';
import { fitScale, type ScoredRow } from '../task/temperature.ts';
import type { Calibrate } from './core/best-weights.ts';
import type { Trainable } from './core/trainable.ts';
import { Evaluator } from './evaluator.ts';
import type { Prepared } from './prepared.ts';

/**
 * For a classification with the preset tabular or with `learning.privacy`: fits a temperature to the validation rows, which are public
 * with privacy. It becomes part of the last layer, so voting, serving and exports need not know of it.
 */
export function calibrationOf(prepared: Prepared, validation: Sample | undefined): Calibrate | undefined {
  const { options, compiled } = prepared;
  const { spec } = options.model;
  const offset = calibratedLayerOf(prepared)?.offset;
  if (offset === undefined || validation === undefined) return undefined;
  const evaluator = new Evaluator(compiled);
  return (weights) => {
    const { scale, loss } = atBestScale(compiled, weights, validation);
    const flat = weights.slice();
    flat.set(scaled(weights.subarray(offset), scale), offset);
    // Voters check this loss, and a user's layers may go on after the last weights.
    return { flat, loss: isTabular(spec) ? loss : evaluator.evaluate(flat, validation).loss };
  };
}

/** For the same models in common rounds: the factor for the last two tensors that suits the validation rows. See Learner.fitScale. */
export function scaleFitOf(prepared: Prepared, validation: Sample | undefined): Trainable['fitScale'] {
  const { options, compiled } = prepared;
  if (calibratedLayerOf(prepared) === undefined || validation === undefined) return undefined;
  // Sites that have the same rows know no more together than each of them.
  const hasOwnRows = hasOwnProbe(options.model.spec.data);
  return (weights, sites) => fitScale(scoredRows(compiled, weights, validation), hasOwnRows ? sites : 1);
}

const calibratedLayerOf = ({ options, compiled }: Prepared): Slot | undefined =>
  isCalibrated(options.model.spec) ? lastLayerOf(compiled) : undefined;

/**
 * The loss by which weights compete for the best version. Common rounds calibrate a result only once it has become the best. So a
 * private one, which is far too sure, competes with the loss that it will have then.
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

export function scoredRows(compiled: Compiled, weights: Float32Array, sample: Sample): readonly ScoredRow[] {
  const rows: ScoredRow[] = [];
  new Evaluator(compiled).visit(weights, sample, {
    add: (logits, label) => rows.push({ logits: logits.slice(), label, weight: compiled.task.weight(label) }),
  });
  return rows;
}

/** The factor for the logits that suits these rows best, and the loss with it. */
function atBestScale(
  compiled: Compiled,
  weights: Float32Array,
  sample: Sample,
): { readonly scale: number; readonly loss: number } {
  const rows = scoredRows(compiled, weights, sample);
  const scale = fitScale(rows);
  const tally = new Tally(compiled.task);
  for (const { logits, label } of rows) tally.add(scaled(logits, scale), label);
  return { scale, loss: tally.means().loss };
}
