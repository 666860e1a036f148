/** `architecture.from` with code: the weights of a saved version take the place of those that the code has made. */
import { CodeFailedError, type CodeVersion, type TrainingCode } from '../../ml/learning/index.ts';

type Started = Awaited<ReturnType<TrainingCode['start']>>;

const FIX = 'Let the code build the model of that version, or create the Model without architecture.from.';

export function withFirstWeights(code: TrainingCode, saved: CodeVersion | undefined): TrainingCode {
  return saved === undefined ? code : { ...code, start: async (slot) => restored(await code.start(slot), saved) };
}

/** The saved numbers are copied, since a learner takes over the memory of its first weights. @throws CodeFailedError */
function restored(started: Started, saved: CodeVersion): Started {
  for (let at = 0; at < Math.max(started.tensors.length, saved.tensors.length); at++) {
    const [own, theirs] = [started.tensors[at], saved.tensors[at]];
    if (own === undefined || theirs === undefined || own.name !== theirs.name || `${own.shape}` !== `${theirs.shape}`)
      throw new CodeFailedError(
        `Tensor ${at} of the code is ${shown(own)}, but in architecture.from it is ${shown(theirs)}. ${FIX}`,
      );
    own.data.set(theirs.data);
  }
  if (started.frozen !== saved.frozen)
    throw new CodeFailedError(`The code has other frozen tensors than the version of architecture.from. ${FIX}`);
  return started;
}

const shown = (tensor: Started['tensors'][number] | undefined): string =>
  tensor === undefined ? 'missing' : `${tensor.name.slice(0, 64)} [${tensor.shape.slice(0, 8).join(', ')}]`;
