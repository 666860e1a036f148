import { DEFAULT_CODE_TIMEOUT_SECONDS, hasCommonRounds, type ModelCode } from '../../api/index.ts';
import { seedOf } from '../../lib/base/index.ts';
import {
  CodeFailedError,
  checkSameTensors,
  collectGarbage,
  type ModelInit,
  type TrainingCode,
} from '../../ml/learning/index.ts';
import { safetensorsParts } from '../../ml/pretrained/index.ts';
import { maxWeightsOf, type Room, refusalOfWeights } from './code-room.ts';
import { evaluationOf } from './messages.ts';
import type { Answer, Link, Task } from './training-pod.ts';
import { inSharedMemory, type Place } from './weights-body.ts';

/** Turns the calls of a learner into tasks of the protocol. */
export function codeOverLink(link: Link, { uid, spec }: ModelInit, code: ModelCode, room: Room): TrainingCode {
  const { config = {}, rounds, loss, ignoreStrategy, timeoutSeconds = DEFAULT_CODE_TIMEOUT_SECONDS } = code;
  const ask = (task: Task): Promise<Answer> => link.ask(task, 1000 * timeoutSeconds);
  const weightsOf = ({ result, tensors }: Answer, when: string) => {
    if (result.error !== undefined) throw new CodeFailedError(`The code has failed ${when}: ${result.error}`);
    if (tensors === undefined) throw new CodeFailedError(`The code has sent no weights ${when}.`);
    return tensors;
  };
  return {
    async start(slot) {
      const checkFit = (weights: number): void => {
        const refusal = refusalOfWeights(weights, room.now(slot.of));
        if (refusal !== undefined) throw new CodeFailedError(refusal);
      };
      const place: Place = (tensors, weights) => {
        checkFit(weights);
        room.take(weights, slot.of);
        // The shared memory of an earlier learner may still wait for the collector.
        collectGarbage(4 * weights);
        return inSharedMemory(tensors, weights);
      };
      const maxWeights = maxWeightsOf(room.now(slot.of));
      // Some libraries take only seeds of 31 bits.
      const settings = { seed: seedOf(uid) >>> 1, localSteps: spec.learning.localSteps, config, maxWeights };
      const answer = await ask({ fields: { do: 'start', ...slot, ...settings, rounds, loss, ignoreStrategy }, place });
      const { result } = answer;
      if (answer.tensors === undefined && result.weights) checkFit(result.weights);
      const tensors = weightsOf(answer, 'at its start');
      return { tensors, rounds: rounds ?? result.rounds ?? undefined, frozen: result.frozen ?? undefined };
    },
    async train(weights, round, slot) {
      const place: Place = (tensors) => {
        checkSameTensors(tensors, weights, `the weights of round ${round}`);
        return weights;
      };
      const answer = await ask({ fields: { do: 'train', round, ...slot }, body: safetensorsParts(weights), place });
      const tensors = weightsOf(answer, `in round ${round}`);
      const { result } = answer;
      // Only common rounds can weigh by zero rows.
      const rows = result.rows === 0 && hasCommonRounds(spec) ? 0 : result.rows || undefined;
      return { tensors, rows, loss: result.loss ?? Number.NaN, isFinished: result.finished === true };
    },
    async evaluate(weights, round) {
      const { result } = await ask({ fields: { do: 'evaluate', round }, body: safetensorsParts(weights) });
      return evaluationOf(result);
    },
    check: async () => link.broken.throwIfAborted(),
  };
}
