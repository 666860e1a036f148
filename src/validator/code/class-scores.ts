/** The result of the task `score`: the tensors `labels` and `scores`. Pure. */
import type { NamedTensor } from '../../lib/codec/index.ts';
import { CodeFailedError, lossesWithClassBias } from '../../ml/learning/index.ts';
import type { Place } from './weights-body.ts';

const MAX_NUMBERS = 2 ** 22;

/** @throws CodeFailedError */
export const checkScores: Place['check'] = (tensors, numbers) => {
  const [labels, scores] = tensors;
  const isPair = tensors.length === 2 && labels?.name === 'labels' && scores?.name === 'scores';
  if (!isPair || scores.shape.length !== 2 || `${labels.shape}` !== `${scores.shape[0]}` || numbers > MAX_NUMBERS)
    throw new CodeFailedError(
      `The result of the task score must have the tensors labels and scores, with a row for each label, and at most ${MAX_NUMBERS} numbers.`,
    );
};

/** For each row. NaN if a label is no class. */
export function lossOfScores([labels, scores]: readonly NamedTensor[]): readonly number[] {
  const [classes = 0, all] = [scores?.shape[1], scores?.data ?? new Float32Array()];
  return lossesWithClassBias(
    Array.from(labels?.data ?? [], (label, row) => ({
      label: label < classes && label >= 0 ? label : Number.NaN,
      logits: all.subarray(row * classes, (row + 1) * classes),
    })),
  );
}
