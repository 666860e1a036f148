import { DEFAULT_CODE_TIMEOUT_SECONDS, type ModelCode } from '../../api/index.ts';
import { seedOf } from '../../lib/base/index.ts';
import { CodeFailedError, type ModelInit, type TrainingCode } from '../../ml/learning/index.ts';
import { encodeSafetensors } from '../../ml/pretrained/index.ts';
import { evaluationOf, maxWeightsOf, tensorsOf } from './messages.ts';
import type { Answer, Link, Task } from './training-pod.ts';

/** Turns the calls of a learner into tasks of the protocol. */
export function codeOverLink(link: Link, { uid, spec: { learning } }: ModelInit, code: ModelCode): TrainingCode {
  const { config = {}, rounds, loss, ignoreStrategy, timeoutSeconds = DEFAULT_CODE_TIMEOUT_SECONDS } = code;
  const maxWeights = maxWeightsOf(learning.compression);
  const ask = (task: Task): Promise<Answer> => link.ask(task, 1000 * timeoutSeconds);
  const askForWeights = async (task: Task, when: string) => {
    const { result, body } = await ask(task);
    if (result.error !== undefined) throw new CodeFailedError(`The code has failed ${when}: ${result.error}`);
    return { result, tensors: await tensorsOf(body, maxWeights) };
  };
  return {
    async start(slot) {
      // Some libraries take only seeds of 31 bits.
      const settings = { seed: seedOf(uid) >>> 1, localSteps: learning.localSteps, config, maxWeights };
      const fields = { do: 'start', ...slot, ...settings, rounds, loss, ignoreStrategy } as const;
      const { result, tensors } = await askForWeights({ fields }, 'at its start');
      return { tensors, rounds: rounds ?? result.rounds ?? undefined, frozen: result.frozen ?? undefined };
    },
    async train(weights, round, slot) {
      const task: Task = { fields: { do: 'train', round, ...slot }, body: encodeSafetensors(weights) };
      const { result, tensors } = await askForWeights(task, `in round ${round}`);
      // Nothing can be weighed by zero rows.
      const rows = result.rows || undefined;
      return { tensors, rows, loss: result.loss ?? Number.NaN, isFinished: result.finished === true };
    },
    async evaluate(weights, round) {
      const { result } = await ask({ fields: { do: 'evaluate', round }, body: encodeSafetensors(weights) });
      return evaluationOf(result);
    },
    check: async () => link.broken.throwIfAborted(),
  };
}
