import { type CodeTensors, codeTensorsOf, tensorsDifference } from '../../api/index.ts';
import { CodeFailedError, type TrainingCode } from '../../ml/learning/index.ts';

/**
 * Holds an owner's code to what all have agreed on. It must have these tensors. And it takes part in all rounds: once it has no further
 * one, its rounds leave the weights as they are. Otherwise it would stop voting before the others have their last version.
 * In common rounds it goes on voting anyway.
 */
export function agreedCode(code: TrainingCode, agreed: CodeTensors | undefined, isCommon = false): TrainingCode {
  if (agreed === undefined) return code;
  let last: { readonly rows: number | undefined } | undefined;
  return {
    ...code,
    async start(slot) {
      const started = await code.start(slot);
      const difference = tensorsDifference(agreed, codeTensorsOf(started));
      if (difference === undefined) return started;
      throw new CodeFailedError(`The code builds another model than agreed: ${difference}. Correct the code.`);
    },
    async train(tensors, round, slot) {
      if (isCommon) return code.train(tensors, round, slot);
      if (last !== undefined) return { tensors, rows: last.rows, loss: Number.NaN, isFinished: false };
      const trained = await code.train(tensors, round, slot);
      if (trained.isFinished) last = { rows: trained.rows };
      return { ...trained, isFinished: false };
    },
  };
}
