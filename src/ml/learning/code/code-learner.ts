/** The learner of a Model with `spec.code`. It computes nothing, so it needs no thread, and it holds no weights in memory. */
import { rename, rm } from 'node:fs/promises';
import { weighsByRows } from '../../../api/index.ts';
import { dropOldest, oneAtATime, untilAborted } from '../../../lib/base/index.ts';
import { bytesOfShapes, pieceReader, streamOf, type TensorStream } from '../../../lib/codec/index.ts';
import { ModelError } from '../../data/errors.ts';
import type { CodeFacts, RunEnd, TrainingCode } from '../code-types.ts';
import { CodeFailedError, LearnerStoppedError } from '../errors.ts';
import {
  type HeldWeights,
  holdWeights,
  isStored,
  type ReceivedWeights,
  receiveWeights,
} from '../model/held-weights.ts';
import { describe } from '../model/weight-layout.ts';
import type { Client } from '../thread/core/operation.ts';
import type { Learner } from '../thread/learner.ts';
import { OPERATIONS, type Operations } from '../thread/protocol.ts';
import type { LearnerInit, Snapshot, TrainingSlot, Updated } from '../types.ts';
import { type CodeEvaluation, comparedFigureOf, EvaluationError, evaluationOf, orNaN } from './evaluation.ts';
import { printedOf, warningsOfResult } from './result-checks.ts';
import { checkSavedVersion, firstDifferentTensor } from './same-tensors.ts';

/** The evaluations of this many weights are remembered. */
const MAX_EVALUATIONS = 128;

export type CodeInit = Pick<LearnerInit, 'model' | 'partition' | 'resume' | 'codeStart'>;

/** See {@link Learner}. Its calls reject with CodeFailedError or CodeGoneError too. */
export function createCodeLearner(code: TrainingCode, init: CodeInit): Learner {
  const model = new CodeModel(code, init);
  const stopped = new AbortController();
  const started = untilAborted(model.start(init), stopped.signal);
  // `ready` and all calls show it.
  started.catch(() => undefined);
  const handlers = handlersOf(model);
  const methods = Object.keys(OPERATIONS).map((name) => {
    const handler: unknown = handlers[name as keyof Operations];
    const call = async (...given: unknown[]): Promise<unknown> => {
      stopped.signal.throwIfAborted();
      if (model.facts === undefined) await started;
      if (typeof handler === 'function') return untilAborted(handler(...given), stopped.signal);
      throw new ModelError(`A Model with code has no operation ${name}, since validators do not compute its model.`);
    };
    return [name, call];
  });
  return {
    ...(Object.fromEntries(methods) as Client<Operations>),
    ...{ backend: 'cpu', input: undefined, audit: undefined, maxStateBytes: 0 },
    get code() {
      return model.facts;
    },
    get maxMessageBytes() {
      return bytesOfShapes(model.shapes);
    },
    get revision() {
      return stopped.signal.aborted ? undefined : model.snapshot().stream;
    },
    ready: () => started,
    async close() {
      stopped.abort(new LearnerStoppedError(`The learner of model ${init.model.name} was closed.`));
      model.close();
    },
  };
}

/** A round has two updates. `update(1)` trains. `update(0)` settles the round, once its result is loaded. */
const handlersOf = (model: CodeModel): Partial<Client<Operations>> => ({
  update: (leased = 0) => (leased === 0 ? model.settle() : model.train()),
  repartition: async (slot) => model.repartition(slot),
  load: (snapshot) => model.load(snapshot),
  snapshot: async () => model.snapshot(),
  async evaluate(snapshot) {
    const began = performance.now();
    // This is called regularly, so a pod that has gone is noticed even while nothing is trained.
    await model.check();
    return { ...(await model.score(snapshot)), milliseconds: performance.now() - began };
  },
  // Harmful weights can make the code raise an error. They lose their contest then, and the rounds go on.
  validate: (snapshot) => orNaN(model.score(snapshot), 'rank'),
  score: async (snapshot) => ({ loss: await orNaN(model.score(snapshot), 'harm'), accuracy: Number.NaN }),
  judge: (snapshot) => model.judge(snapshot),
  analyze: async (snapshot) => ({
    rows: 0,
    metrics: (await model.score(snapshot)).metrics ?? {},
    baseline: { metrics: model.baseline.metrics ?? {} },
  }),
  untrainedLoss: async () => model.baseline.loss,
  async trainedWeights() {
    using trained = model.takeTrained();
    await using reader = pieceReader(trained.pieces());
    return await reader.fill(new Uint8Array(bytesOfShapes(trained.shapes)));
  },
  async saveTrained(file) {
    using trained = model.takeTrained();
    await rename(trained.file ?? '', file);
    return trained.digest;
  },
  endRun: (result) => model.endRun(result),
  ...{ best: nothing, fitScale: nothing, renewOptimizer: nothing, validationRow: nothing },
});

const nothing = async (): Promise<undefined> => undefined;

/** Only settled weights are evaluated, saved and proposed. What is known about weights is told at once, also while the code trains. */
class CodeModel {
  /** Undefined until it has started. */
  facts: CodeFacts | undefined;
  shapes: TensorStream['shapes'] = [];
  /** The evaluation of the first weights. */
  baseline!: CodeEvaluation;
  readonly #code: TrainingCode;
  readonly #spec: CodeInit['model']['spec'];
  /** The code takes one task at a time. */
  readonly #inTurn = oneAtATime();
  /** By the digest of the weights. */
  readonly #evaluations = new Map<string, CodeEvaluation>();
  #slot: TrainingSlot;
  #weights!: HeldWeights;
  #age = 0;
  #firstDigest = '';
  #hasLocal = false;
  /** The round after which the code has said that it has no further one. */
  #finishedAfter: number | undefined;
  #hasTrained = false;
  /** The result of the last training, until it is taken. */
  #trained: ReceivedWeights | undefined;
  #isClosed = false;

  constructor(code: TrainingCode, { model, partition }: CodeInit) {
    [this.#code, this.#spec, this.#slot] = [code, model.spec, partition];
  }

  /** @throws ModelError if `resume` does not fit */
  async start({ resume, codeStart }: CodeInit): Promise<void> {
    await rm(this.#code.folder, { recursive: true, force: true });
    const { index, of } = this.#slot;
    const { weights, ...facts } = await this.#code.start({ index, of });
    using own = weights;
    checkFinite(own, 'the first weights');
    if (codeStart !== undefined) checkSavedVersion(own.shapes, facts.frozen, codeStart);
    [this.shapes, this.#hasLocal] = [own.shapes, facts.method?.hasLocal === true];
    using first = await this.#held({ age: 0, tensors: [], stream: codeStart?.stream ?? own });
    this.#firstDigest = first.digest;
    this.baseline = await this.#inTurn(() => this.#checked(first, 0, 'the first weights'));
    await this.load(resume ?? { age: 0, tensors: [], stream: first });
    this.facts = { ...facts, types: own.types };
  }

  repartition(slot: TrainingSlot): void {
    this.#slot = slot;
  }

  check(): Promise<void> {
    return this.#code.check();
  }

  snapshot(): Snapshot {
    return { age: this.#age, tensors: [], stream: this.#weights };
  }

  async load(snapshot: Snapshot): Promise<void> {
    if (!Number.isSafeInteger(snapshot.age) || snapshot.age < 0)
      throw new ModelError(`The weights have age ${snapshot.age}, which is not a number of updates.`);
    const [next, last] = [await this.#held(snapshot), this.#weights];
    [this.#weights, this.#age] = [next, snapshot.age];
    // A snapshot only names the present weights, and its caller opens them after its `await`. Closing them now could come in between.
    setImmediate(() => last?.[Symbol.dispose]());
    if (this.#isClosed) this.close();
  }

  train(): Promise<Updated> {
    return this.#inTurn(async () => {
      using base = holdWeights(this.#weights);
      const [{ index, of }, age] = [this.#slot, this.#age + 1];
      const round = this.#roundOf(age - 1) + 1;
      const { weights, rows, loss, isFinished, isIdle } = await this.#code.train(base, round, { index, of });
      this.#trained?.[Symbol.dispose]();
      this.#trained = weights;
      if (this.#isClosed) this.close();
      const what = `the weights of round ${round}`;
      if (weights !== undefined) checkFinite(weights, what);
      // The average is evaluated anyway. This names code that is broken from its start.
      if (weights !== undefined && !this.#hasTrained) await this.#checked(weights, age, what);
      this.#hasTrained = true;
      if (isFinished) this.#finishedAfter = isIdle ? round - 1 : round;
      return {
        ...{ age, loss },
        ...(weights?.types && { types: weights.types }),
        ...(weighsByRows(this.#spec) && rows !== undefined && { rows }),
        ...(isIdle && (weights === undefined || this.#endsBy(age - 1) ? { isEmpty: true } : { rows: 0 })),
      };
    });
  }

  /** The caller disposes of them. */
  takeTrained(): ReceivedWeights {
    const trained = this.#trained;
    if (trained === undefined) throw new RangeError('The code has not trained a round.');
    this.#trained = undefined;
    return trained;
  }

  async settle(): Promise<Updated> {
    using weights = holdWeights(this.#weights);
    const age = this.#age;
    const { loss } = await this.#inTurn(() => this.#checked(weights, age, 'the merged weights'));
    const rounds = this.#rounds();
    return { age, loss, ...(rounds !== undefined && { rounds }), ...(this.#endsBy(age) && { end: 'earlier' }) };
  }

  /** @throws EvaluationError */
  async score(snapshot = this.snapshot()): Promise<CodeEvaluation> {
    using weights = await this.#held(snapshot);
    return this.#known(weights) ?? (await this.#inTurn(() => this.#score(weights, snapshot.age)));
  }

  judge(snapshot: Snapshot): Promise<readonly number[] | undefined> {
    return this.#inTurn(() => this.#code.judge(streamOf(snapshot)));
  }

  async endRun(result: Snapshot): Promise<RunEnd> {
    using weights = await this.#held(result);
    const [{ age }, best] = [result, this.#spec.code?.best];
    return await this.#inTurn(async () => {
      const evaluation = await this.#score(weights, age);
      const { metrics, otherMetrics, rank } = evaluation;
      // The newest result was measured a moment ago.
      const now = age < this.#age && rank !== undefined ? (await this.#evaluate(weights, age)).rank : rank;
      const mismatch = await this.#code.finish(weights, this.#roundOf(age), printedOf(best, evaluation, this.baseline));
      const [first, inItsRound] = [this.baseline, evaluation].map((one) => comparedFigureOf(one, best));
      const ranks = { first, inItsRound, now: mismatch === undefined ? now : undefined };
      const warnings = warningsOfResult({ best, hasFirstWeights: weights.digest === this.#firstDigest, ...ranks });
      return { metrics: { ...metrics, ...otherMetrics }, warnings, mismatch };
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const weights of [this.#weights, this.#trained]) weights?.[Symbol.dispose]();
  }

  /** Stored weights are known to be finite. @throws ModelError if they belong to another model */
  async #held(snapshot: Snapshot): Promise<HeldWeights> {
    const stream = streamOf(snapshot);
    const different = firstDifferentTensor(stream.shapes, this.shapes);
    if (different !== undefined)
      throw new ModelError(
        `Tensor ${different.at} is ${different.found}, but in this model it is ${different.expected}. The weights belong to another model.`,
      );
    if (isStored(stream)) return holdWeights(stream);
    using received = await receiveWeights(this.#code.folder, stream);
    if (received.broken) throw new ModelError(`Tensor ${received.broken.name} has a number that is not finite.`);
    return holdWeights(received);
  }

  #known({ digest }: HeldWeights): CodeEvaluation | undefined {
    const evaluation = this.#evaluations.get(digest);
    if (evaluation !== undefined && this.#evaluations.delete(digest)) this.#evaluations.set(digest, evaluation);
    return evaluation;
  }

  async #score(weights: HeldWeights, age: number): Promise<CodeEvaluation> {
    const evaluation = this.#known(weights) ?? (await this.#evaluate(weights, age));
    dropOldest(this.#evaluations.set(weights.digest, evaluation), MAX_EVALUATIONS);
    return evaluation;
  }

  /** Evaluates weights of this validator, which must not be broken. */
  async #checked(weights: HeldWeights, age: number, what: string): Promise<CodeEvaluation> {
    const evaluation = await this.#score(weights, age);
    if (!evaluation.isBroken) return evaluation;
    throw new CodeFailedError(
      `The loss of ${what} is not finite. Lower the learning rate. A site without validation rows should report no loss.`,
    );
  }

  async #evaluate(weights: HeldWeights, age: number): Promise<CodeEvaluation> {
    const result = await this.#code.evaluate(weights, this.#roundOf(age));
    if ('error' in result) throw new EvaluationError(`The code has failed in an evaluation: ${result.error}`);
    return evaluationOf(result, this.#spec.code?.best, this.#hasLocal);
  }

  /** The number of rounds of the run, if it is known. */
  #rounds(): number | undefined {
    return this.#finishedAfter ?? this.facts?.rounds;
  }

  #endsBy(age: number): boolean {
    return this.#roundOf(age) >= (this.#rounds() ?? Number.POSITIVE_INFINITY);
  }

  /** After a change of the code, ages go on and rounds count anew. */
  #roundOf(age: number): number {
    return Math.max(0, age - (this.#slot.epochsFrom?.age ?? 0));
  }
}

function checkFinite({ broken }: ReceivedWeights, what: string): void {
  if (broken === undefined) return;
  throw new CodeFailedError(
    `In ${what}, tensor ${describe(broken)} has a number that is NaN or infinite, so they are discarded. Lower the learning rate.`,
  );
}
