/** `architecture.from` with code: the weights of a saved version take the place of those that the code has made. */
import { CodeFailedError, type CodeVersion, firstDifferentTensor, type TrainingCode } from '../../ml/learning/index.ts';

type Started = Awaited<ReturnType<TrainingCode['start']>>;

const FIX = 'Let the code build the model of that version, or create the Model without architecture.from.';

export function withFirstWeights(code: TrainingCode, saved: CodeVersion | undefined): TrainingCode {
  return saved === undefined ? code : { ...code, start: async (slot) => restored(await code.start(slot), saved) };
}

/** The saved numbers are copied, since a learner takes over the memory of its first weights. @throws CodeFailedError */
function restored(started: Started, saved: CodeVersion): Started {
  const different = firstDifferentTensor(started.tensors, saved.tensors);
  if (different !== undefined)
    throw new CodeFailedError(
      `Tensor ${different.at} of the code is ${different.found}, but in architecture.from it is ${different.expected}. ${FIX}`,
    );
  if (started.frozen !== saved.frozen)
    throw new CodeFailedError(`The code has other frozen tensors than the version of architecture.from. ${FIX}`);
  for (const [at, { data }] of saved.tensors.entries()) started.tensors[at]?.data.set(data);
  return started;
}
