/** Assembles a Model with `spec.code` in the training thread. It loads neither TensorFlow.js nor a feature. */
import { hasCommonRounds, weighsByRows } from '../../../../api/index.ts';
import { free } from '../../../../lib/base/index.ts';
import { littleEndian } from '../../../../lib/codec/index.ts';
import { ModelError } from '../../../data/errors.ts';
import type { Decoded } from '../../exchange/frame.ts';
import { layoutOf, mergeInto } from '../../model/weight-layout.ts';
import type { LearnerFacts, LearnerInit, MergeOutcome, Sender, Snapshot, Updated } from '../../types.ts';
import { Core } from '../core/core.ts';
import type { Handlers } from '../core/operation.ts';
import { coreOperations } from '../core/operations.ts';
import { OPERATIONS, type Operations } from '../protocol.ts';
import { type CodeEvaluation, CodeModel, EvaluationError, flatWeightsOf } from './code-model.ts';
import type { CallCode } from './remote-code.ts';
import { writeWeights } from './weights-file.ts';

export type CodeEngine = Handlers<Operations> & LearnerFacts;

/**
 * A round has two updates. `update(1)` trains. `update(0)` settles the round, once the models of others are merged. Only settled weights
 * are evaluated, saved and proposed. They take the place of the running average, which would lag far behind in a run of twenty rounds.
 * @throws CodeFailedError, CodeGoneError; ModelError if `resume` does not fit
 */
export function createCodeEngine(
  call: CallCode,
  { model: init, partition, resume }: Pick<LearnerInit, 'model' | 'partition' | 'resume'>,
): CodeEngine {
  const started = call('start', { index: partition.index, of: partition.of });
  const start = flatWeightsOf(started.tensors, layoutOf(started.tensors), 'the first weights');
  /** Returns or throws the outcome of a round that had to be taken before `update(1)`, since an evaluation needed the code. */
  let takenEarly: (() => Updated) | undefined;
  const finishRound = (): void => {
    takenEarly = outcomeOf(() => core.update(1));
  };
  const settled = (): Float32Array => core.participant.average;
  const model: CodeModel = new CodeModel(init, partition, call, started, start, { settled, finishRound });
  const core: Core = new Core(model, start, [
    {
      steps: ({ train }) => ({
        train,
        update: (run, leased) =>
          leased === 0 ? settle(core, model) : described(run(), model, weighsByRows(init.spec)),
      }),
      onLoad() {
        model.settledAge = core.age;
      },
    },
  ]);
  if (resume !== undefined) core.load(resume);

  const weightsOf = (snapshot: Snapshot | undefined): Float32Array =>
    core.weightsOf(snapshot && model.opened(snapshot));
  // In common rounds, ages are exact, so the code is told the round of the weights that it measures.
  const scoreOf = (snapshot: Snapshot | undefined): CodeEvaluation =>
    (snapshot?.file === undefined ? undefined : model.knownScoreOf(snapshot.file)) ??
    model.score(weightsOf(snapshot), hasCommonRounds(init.spec) ? snapshot?.age : undefined);
  const own: Partial<Handlers<Operations>> = {
    beginRound: () => void model.begin(core.participant.own.flat, core.age),
    update(leased) {
      const outcome = takenEarly;
      takenEarly = undefined;
      return outcome === undefined ? core.update(leased) : outcome();
    },
    load(snapshot) {
      if (model.isTraining) finishRound();
      model.takeTrained();
      core.load(model.opened(snapshot));
    },
    change: () => model.framing.encodeChange(core.participant.own.flat, core.age),
    merge: (bytes, sender) => merge(core, bytes, sender),
    mergeAgain(bytes, share) {
      if (!model.guard.hasClipped) mergeAgain(core.participant.own.flat, model.framing.decode(bytes), share);
    },
    evaluate(snapshot) {
      // This is called regularly, so a pod that has gone is noticed even while nothing is trained.
      call('check');
      return snapshot === undefined ? core.evaluate() : scoreOf(snapshot);
    },
    ...(hasCommonRounds(init.spec) && {
      trainedWeights: () => withTrained(model, (trained) => littleEndian(trained.slice())),
      saveTrained: (file) => withTrained(model, (trained) => writeWeights(file, trained)),
      // Harmful weights can make the code raise an error. They lose their contest then, and the rounds go on.
      validate: (snapshot) => orNaN(() => scoreOf(snapshot).rank),
      score(snapshot) {
        const harm = orNaN(() => scoreOf(snapshot).harm);
        return { loss: harm, accuracy: Number.NaN };
      },
    }),
    endRun: (result, isCommon) => model.endRun(weightsOf(result), result.age, isCommon),
    snapshot: () => ({ ...core.snapshot(), age: model.settledAge }),
    // The last version must have the last round.
    best: (limit) => (model.hasEnded ? undefined : core.best(limit)),
    analyze: (snapshot) => ({
      rows: 0,
      metrics: scoreOf(snapshot).metrics ?? {},
      baseline: { metrics: model.baseline.metrics ?? {} },
    }),
    validationRow: () => undefined,
  };
  const coreNames = Object.keys(coreOperations) as (keyof typeof coreOperations)[];
  const refusals = Object.fromEntries(Object.keys(OPERATIONS).map((name) => [name, () => refuse(name)]));
  const ofCore = Object.fromEntries(coreNames.map((name) => [name, core[name].bind(core)]));
  const handlers = { ...refusals, ...ofCore, ...own } as Handlers<Operations>;
  const { maxMessageBytes } = core.participant;
  const facts = { backend: 'cpu', input: undefined, audit: undefined, maxStateBytes: 0 } as const;
  return { ...handlers, ...facts, maxMessageBytes, code: model.facts };
}

const described = (trained: Updated, model: CodeModel, isWeighed: boolean): Updated => ({
  ...trained,
  ...(isWeighed && model.rows !== undefined && { rows: model.rows }),
  ...(model.isIdle && (model.endsBy(trained.age - 1) ? { isEmpty: true } : { rows: 0 })),
  ...(model.endsBy(trained.age) && { isLast: true }),
});

function withTrained<Result>(model: CodeModel, use: (trained: Float32Array) => Result): Result {
  const trained = model.takeTrained();
  if (trained === undefined) throw new RangeError('The code has not trained a round.');
  try {
    return use(trained);
  } finally {
    if (trained.buffer instanceof ArrayBuffer) free(new Uint8Array(trained.buffer));
  }
}

function settle(core: Core, model: CodeModel): Updated {
  const { flat, age } = core.participant.own;
  if (!model.guard.settles(() => orNaN(() => model.score(flat).loss))) flat.set(core.participant.average);
  const { loss } = model.checked(flat, 'the merged weights');
  core.participant.load(flat, age);
  model.settledAge = age;
  const { rounds, hasEnded } = model;
  // With `isLeased`, the core validates the weights.
  return { age, loss, isLeased: true, ...(rounds !== undefined && { rounds }), ...(hasEnded && { end: 'earlier' }) };
}

function orNaN(measure: () => number | undefined): number {
  try {
    return measure() ?? Number.NaN;
  } catch (error) {
    if (error instanceof EvaluationError) return Number.NaN;
    throw error;
  }
}

/** Weights that make the code raise an error are refused, but their sender is not blamed. */
function merge(core: Core, bytes: Uint8Array, sender: Sender | undefined): MergeOutcome {
  try {
    return core.merge(bytes, sender);
  } catch (error) {
    if (!(error instanceof EvaluationError)) throw error;
    const unjudged = { distance: Number.NaN, gain: Number.NaN };
    return { ...unjudged, age: core.age, accepted: false, isNews: false, reason: error.message };
  }
}

function mergeAgain(own: Float32Array, decoded: Decoded, share: number): void {
  const weights = decoded.isValid ? decoded.payload.weights : undefined;
  if (weights === undefined) throw new RangeError('Only frames that this round has accepted can be merged again.');
  // A merge with the share 1 could leave traces of the own weights in the last bits.
  if (share === 1) own.set(weights);
  else mergeInto(own, weights, share);
}

function outcomeOf<Result>(run: () => Result): () => Result {
  try {
    const result = run();
    return () => result;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}

function refuse(operation: string): never {
  throw new ModelError(`A Model with code has no operation ${operation}, since validators do not compute its model.`);
}
