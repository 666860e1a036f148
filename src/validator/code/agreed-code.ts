import { type CodeTensors, codeTensorsOf, tensorsDifference } from '../../api/index.ts';
import { CodeFailedError, type TrainingCode } from '../../ml/learning/index.ts';

/** Holds an owner's code to the tensors that all have agreed on. */
export function agreedCode(code: TrainingCode, agreed: CodeTensors | undefined): TrainingCode {
  if (agreed === undefined) return code;
  return {
    ...code,
    async start(slot) {
      const started = await code.start(slot);
      const difference = tensorsDifference(agreed, codeTensorsOf({ ...started, tensors: started.weights.shapes }));
      if (difference === undefined) return started;
      started.weights[Symbol.dispose]();
      throw new CodeFailedError(`The code builds another model than agreed: ${difference}. Correct the code.`);
    },
  };
}
