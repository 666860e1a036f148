import {
  DEFAULT_CODE_TIMEOUT_SECONDS,
  hasSecureSum,
  isAsynchronous,
  isGossipCode,
  type ModelCode,
  nodeConfigOf,
} from '../../api/index.ts';
import { defined, seedOf } from '../../lib/base/index.ts';
import { bytesOfShapes, tensorsIn } from '../../lib/codec/index.ts';
import { CodeFailedError, checkSameTensors, type ModelInit, type TrainingCode } from '../../ml/learning/index.ts';
import { streamSafetensors } from '../../ml/pretrained/index.ts';
import { checkScores, lossOfScores } from './class-scores.ts';
import { maxWeightsOf, type Room, refusalOfServer, refusalOfWeights } from './code-room.ts';
import { evaluationOf, refusalOfLoss, refusalOfMethod, trainingMetricsOf } from './messages.ts';
import { noiseTermsOf, refusalOfPrivacy, withoutFigures } from './private-code.ts';
import { MAX_OUTPUT_BYTES } from './site-files.ts';
import type { SiteRecord } from './site-record.ts';
import type { Answer, Link, Task } from './training-pod.ts';
import type { Place } from './weights-body.ts';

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
  { room, folder }: { readonly room: Room; readonly folder: string },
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
  const weightsOf = ({ result, weights }: Answer, when: string) => {
    if (result.error !== undefined) throw new CodeFailedError(`The code has failed ${when}: ${result.error}`);
    if (weights === undefined) throw new CodeFailedError(`The code has sent no weights ${when}.`);
    return weights;
  };
  return {
    folder,
    async start(slot) {
      const checkFit = (weights: number): void => {
        refuse(refusalOfWeights(weights, room.now(slot.of)));
      };
      refuse(refusalOfLoss(code));
      const check: Place['check'] = (_, weights) => {
        checkFit(weights);
        room.take(weights, slot.of);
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
      const answer = await ask({ fields: { do: 'start', ...slot, ...settings, ...choices }, place: { folder, check } });
      const { result } = answer;
      if (answer.weights === undefined && result.weights) checkFit(result.weights);
      using refused = new DisposableStack();
      const weights = refused.use(weightsOf(answer, 'at its start'));
      const { server, adapter, hasLocal, adopted } = result;
      refuse(refusalOfMethod(result, code, isAsynchronous(spec)) ?? refusalOfPrivacy(result, spec));
      mayEvaluate ||= result.privacy?.publicEvaluation === true;
      if (server !== undefined) refuse(refusalOfServer(bytesOfShapes(weights.shapes) / 4, room.now(slot.of)));
      refused.move();
      finishes = result.finishes === true;
      site?.record.started(result);
      // The description of a run must stay, or its stored versions could not be compared with new ones.
      const method = defined({ server, hasLocal, adopted, adapter: isGossipCode(spec) ? undefined : adapter });
      return {
        weights,
        rounds: rounds ?? result.rounds ?? undefined,
        frozen: result.frozen ?? undefined,
        method,
        ...(result.scores && mayEvaluate && { hasScores: true }),
      };
    },
    async train(weights, round, slot) {
      const check: Place['check'] = (shapes) =>
        checkSameTensors(shapes, weights.shapes, `the weights of round ${round}`);
      // Each task has steps of its own. None are given back, whatever becomes of it.
      const steps = privacy && ((await site?.takeSteps(link.broken)) ?? 0);
      if (steps === 0) return { rows: undefined, loss: Number.NaN, isFinished: true, isIdle: true };
      const began = site?.monotonic() ?? 0;
      const fields = { do: 'train', round, ...slot, steps } as const;
      const answer = await ask({ fields, body: streamSafetensors(weights), place: { folder, check } });
      using refused = new DisposableStack();
      const trained = refused.use(weightsOf(answer, `in round ${round}`));
      refuse(refusalOfRows(answer.result, spec.data.minRows));
      refused.move();
      const result = privacy === undefined ? answer.result : withoutFigures(answer.result);
      const rows = result.rows ?? undefined;
      site?.record.trained(round, result, trainingMetricsOf(result));
      if (!result.idle) site?.record.took(site.monotonic() - began);
      const end = { isFinished: result.finished === true, isIdle: result.idle === true };
      return { weights: trained, rows, loss: result.loss ?? Number.NaN, ...end };
    },
    async evaluate(weights, round) {
      if (!mayEvaluate) return evaluationOf({});
      const { result } = await ask({ fields: { do: 'evaluate', round }, body: streamSafetensors(weights) });
      site?.record.evaluated(round, result);
      return evaluationOf(result, code);
    },
    async judge(weights) {
      const { result, weights: received } = await ask({
        fields: { do: 'score' },
        body: streamSafetensors(weights),
        place: { folder, check: checkScores },
      });
      using scores = received;
      if (result.error !== undefined)
        site?.record.warned({ warnings: [`This site cannot judge the changes of the others: ${result.error}`] });
      return scores && lossOfScores(await tensorsIn(scores));
    },
    async finish(weights, round, printed) {
      if (!finishes) return undefined;
      const { result } = await ask({ fields: { do: 'finish', round, printed }, body: streamSafetensors(weights) });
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
