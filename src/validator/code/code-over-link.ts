import {
  DEFAULT_CODE_TIMEOUT_SECONDS,
  hasSecureSum,
  isAsynchronous,
  isGossipCode,
  type ModelCode,
  nodeConfigOf,
} from '../../api/index.ts';
import { defined, seedOf } from '../../lib/base/index.ts';
import {
  CodeFailedError,
  checkSameTensors,
  collectGarbage,
  type ModelInit,
  type TrainingCode,
} from '../../ml/learning/index.ts';
import { safetensorsParts } from '../../ml/pretrained/index.ts';
import { lossOfScores, placeScores } from './class-scores.ts';
import { maxWeightsOf, type Room, refusalOfServer, refusalOfWeights } from './code-room.ts';
import { evaluationOf, refusalOfLoss, refusalOfMethod, trainingMetricsOf } from './messages.ts';
import { noiseTermsOf, refusalOfPrivacy, withoutFigures } from './private-code.ts';
import { MAX_OUTPUT_BYTES } from './site-files.ts';
import type { SiteRecord } from './site-record.ts';
import type { Answer, Link, Task } from './training-pod.ts';
import { inSharedMemory, type Place } from './weights-body.ts';

/** The validator beside which the code runs. A command that only starts the code has none, and keeps no files. */
export interface Site {
  readonly name: string;
  readonly record: Pick<SiteRecord, 'started' | 'warned' | 'trained' | 'took' | 'evaluated'>;
  readonly monotonic: () => number;
  /** With `learning.privacy`: see StepLease.next. */
  readonly takeSteps: (signal: AbortSignal) => Promise<number>;
}

/** Some libraries take only seeds of 31 bits. */
export const seedOfCode = (uid: string): number => seedOf(uid) >>> 1;

/** Turns the calls of a learner into tasks of the protocol. */
export function codeOverLink(
  link: Link,
  { uid, spec }: ModelInit,
  code: ModelCode,
  room: Room,
  site?: Site,
): TrainingCode {
  const { config = {}, rounds, loss, ignoreStrategy, timeoutSeconds = DEFAULT_CODE_TIMEOUT_SECONDS } = code;
  const { privacy } = spec.learning;
  let finishes = false;
  // Figures of private rows would reach the others through votes and reports.
  let mayEvaluate = privacy === undefined;
  const ask = async (task: Task): Promise<Answer> => {
    const answer = await link.ask(task, 1000 * timeoutSeconds);
    site?.record.warned(answer.result);
    return answer;
  };
  const weightsOf = ({ result, tensors }: Answer, when: string) => {
    if (result.error !== undefined) throw new CodeFailedError(`The code has failed ${when}: ${result.error}`);
    if (tensors === undefined) throw new CodeFailedError(`The code has sent no weights ${when}.`);
    return tensors;
  };
  return {
    async start(slot) {
      const checkFit = (weights: number): void => {
        refuse(refusalOfWeights(weights, room.now(slot.of)));
      };
      refuse(refusalOfLoss(code));
      const place: Place = (tensors, weights) => {
        checkFit(weights);
        room.take(weights, slot.of);
        // The shared memory of an earlier learner may still wait for the collector.
        collectGarbage(4 * weights);
        return inSharedMemory(tensors, weights);
      };
      const maxWeights = maxWeightsOf(room.now(slot.of));
      const settings = { seed: seedOfCode(uid), localSteps: spec.learning.localSteps, config, maxWeights };
      const choices = {
        ...{ rounds, loss, ignoreStrategy, bestMetric: code.best?.metric, commonRounds: true },
        ...(hasSecureSum(spec) && { secureSum: true }),
        ...{ nodeConfig: nodeConfigOf(code, site?.name), maxOutputBytes: site && MAX_OUTPUT_BYTES },
        // Private code tells no number of rows, so it compares that itself.
        privacy: privacy && { ...noiseTermsOf(privacy), ...defined({ minRows: spec.data.minRows }) },
      };
      const answer = await ask({ fields: { do: 'start', ...slot, ...settings, ...choices }, place });
      const { result } = answer;
      if (answer.tensors === undefined && result.weights) checkFit(result.weights);
      const tensors = weightsOf(answer, 'at its start');
      const { server, adapter, hasLocal, adopted } = result;
      refuse(refusalOfMethod(result, code, isAsynchronous(spec)) ?? refusalOfPrivacy(result, spec));
      mayEvaluate ||= result.privacy?.publicEvaluation === true;
      if (server !== undefined)
        refuse(
          refusalOfServer(
            tensors.reduce((sum, { data }) => sum + data.length, 0),
            room.now(slot.of),
          ),
        );
      finishes = result.finishes === true;
      site?.record.started(result);
      // The description of a run must stay, or its stored versions could not be compared with new ones.
      const method = defined({ server, hasLocal, adopted, adapter: isGossipCode(spec) ? undefined : adapter });
      return {
        tensors,
        rounds: rounds ?? result.rounds ?? undefined,
        frozen: result.frozen ?? undefined,
        method,
        ...(result.scores && mayEvaluate && { hasScores: true }),
      };
    },
    async train(weights, round, slot) {
      const place: Place = (tensors) => {
        checkSameTensors(tensors, weights, `the weights of round ${round}`);
        return weights;
      };
      // Each task has steps of its own. None are given back, whatever becomes of it.
      const steps = privacy && ((await site?.takeSteps(link.broken)) ?? 0);
      if (steps === 0) return { tensors: weights, rows: undefined, loss: Number.NaN, isFinished: true, isIdle: true };
      const began = site?.monotonic() ?? 0;
      const fields = { do: 'train', round, ...slot, steps } as const;
      const answer = await ask({ fields, body: safetensorsParts(weights), place });
      const tensors = weightsOf(answer, `in round ${round}`);
      refuse(refusalOfRows(answer.result, spec.data.minRows));
      const result = privacy === undefined ? answer.result : withoutFigures(answer.result);
      const rows = result.rows ?? undefined;
      site?.record.trained(round, result, trainingMetricsOf(result));
      if (!result.idle) site?.record.took(site.monotonic() - began);
      const end = { isFinished: result.finished === true, isIdle: result.idle === true };
      return { tensors, rows, loss: result.loss ?? Number.NaN, ...end };
    },
    async evaluate(weights, round) {
      if (!mayEvaluate) return evaluationOf({});
      const { result } = await ask({ fields: { do: 'evaluate', round }, body: safetensorsParts(weights) });
      site?.record.evaluated(round, result);
      return evaluationOf(result, code);
    },
    async judge(weights) {
      const { result, tensors } = await ask({
        fields: { do: 'score' },
        body: safetensorsParts(weights),
        place: placeScores,
      });
      if (result.error !== undefined)
        site?.record.warned({ warnings: [`This site cannot judge the changes of the others: ${result.error}`] });
      return tensors && lossOfScores(tensors);
    },
    async finish(weights, round, printed) {
      if (!finishes) return undefined;
      const { result } = await ask({ fields: { do: 'finish', round, printed }, body: safetensorsParts(weights) });
      if (result.error !== undefined)
        site?.record.warned({ warnings: [`The code has failed after its last round: ${result.error}`] });
      return result.mismatch;
    },
    check: async () => link.broken.throwIfAborted(),
  };
}

/** A site without rows only sits out. The reason has no number of rows, which may be private. */
function refusalOfRows({ rows, idle }: Answer['result'], minRows = 0): string | undefined {
  if (!rows || idle === true || rows >= minRows) return undefined;
  return `data.minRows is ${minRows}, but the code has told of fewer rows. Its weights would describe single people, and stay here. Add rows, or agree on a lower minimum.`;
}

function refuse(reason: string | undefined): void {
  if (reason !== undefined) throw new CodeFailedError(reason);
}
