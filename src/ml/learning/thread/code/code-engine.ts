/** Assembles a Model with `spec.code` in the training thread. It loads neither TensorFlow.js nor a feature. */
import { weighsByRows } from '../../../../api/index.ts';
import { free } from '../../../../lib/base/index.ts';
import { littleEndian } from '../../../../lib/codec/index.ts';
import { ModelError } from '../../../data/errors.ts';
import { layoutOf } from '../../model/weight-layout.ts';
import type { LearnerFacts, LearnerInit, Snapshot, Updated } from '../../types.ts';
import { Core } from '../core/core.ts';
import type { Handlers } from '../core/operation.ts';
import { coreOperations } from '../core/operations.ts';
import { OPERATIONS, type Operations } from '../protocol.ts';
import { type CodeEvaluation, CodeModel, EvaluationError, flatWeightsOf } from './code-model.ts';
import type { CallCode } from './remote-code.ts';
import { writeWeights } from './weights-file.ts';

export type CodeEngine = Handlers<Operations> & LearnerFacts;

/**
 * A round has two updates. `update(1)` trains. `update(0)` settles the round, once its result is loaded. Only settled weights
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
  const model: CodeModel = new CodeModel(init, partition, call, started, start, { finishRound });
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
  // The code is told the round of the weights that it measures.
  const scoreOf = (snapshot: Snapshot | undefined): CodeEvaluation =>
    (snapshot?.file === undefined ? undefined : model.knownScoreOf(snapshot.file)) ??
    model.score(weightsOf(snapshot), snapshot?.age);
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
      model.loaded(snapshot.file === undefined ? undefined : core.participant.average);
    },
    evaluate(snapshot) {
      // This is called regularly, so a pod that has gone is noticed even while nothing is trained.
      call('check');
      return snapshot === undefined ? core.evaluate() : scoreOf(snapshot);
    },
    trainedWeights: () => withTrained(model, (trained) => littleEndian(trained.slice())),
    saveTrained: (file) => withTrained(model, (trained) => writeWeights(file, trained)),
    // Harmful weights can make the code raise an error. They lose their contest then, and the rounds go on.
    validate: (snapshot) => orNaN(() => scoreOf(snapshot).rank),
    score(snapshot) {
      const harm = orNaN(() => scoreOf(snapshot).harm);
      return { loss: harm, accuracy: Number.NaN };
    },
    endRun: (result) => model.endRun(weightsOf(result), result.age),
    snapshot: () => ({ ...core.snapshot(), age: model.settledAge }),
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
  const { loss } = model.checked(flat, 'the merged weights');
  model.settledAge = age;
  const { rounds, hasEnded } = model;
  return { age, loss, ...(rounds !== undefined && { rounds }), ...(hasEnded && { end: 'earlier' }) };
}

function orNaN(measure: () => number | undefined): number {
  try {
    return measure() ?? Number.NaN;
  } catch (error) {
    if (error instanceof EvaluationError) return Number.NaN;
    throw error;
  }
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
