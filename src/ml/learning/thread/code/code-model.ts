import { dropOldest } from '../../../../lib/base/index.ts';
import { allFinite, type NamedTensor } from '../../../../lib/codec/index.ts';
import { Checksums } from '../../../../lib/disk/index.ts';
import type { CodeFacts, CodeStarted, RunEnd } from '../../code-types.ts';
import { CodeFailedError } from '../../errors.ts';
import type { Trainee } from '../../exchange/trainee.ts';
import { describe, fromTensors, type Layout, layoutOf } from '../../model/weight-layout.ts';
import type { Evaluation, ModelInit, Snapshot, TrainingSlot } from '../../types.ts';
import { BestWeights } from '../core/best-weights.ts';
import type { Exchange, StepPolicy, Trainable } from '../core/trainable.ts';
import type { CallCode } from './remote-code.ts';
import { printedOf, warningsOfResult } from './result-checks.ts';
import { checkSameTensors } from './same-tensors.ts';
import { partsOfFile, readWeights } from './weights-file.ts';

/** The evaluations of this many weights are remembered. */
const MAX_EVALUATIONS = 128;

/** The code has raised an error in an evaluation. It may still be able to evaluate other weights. */
export class EvaluationError extends CodeFailedError {}

export interface CodeEvaluation extends Evaluation {
  /** Whether the code has given a loss that is not a number. */
  readonly isBroken: boolean;
  /** The figure by which versions are chosen. Without one, the last is the best. */
  readonly rank: number | undefined;
  /** The figure by which a far change is found to do harm. */
  readonly harm: number | undefined;
}

/** The core that has the weights of the model. */
export interface CoreOfCode {
  /** Waits for the round that has begun, and takes its result out of the shared memory. */
  readonly finishRound: () => void;
}

/** A model that the code of a training pod trains and evaluates. A step is a round of the code. */
export class CodeModel implements Trainable {
  readonly init: ModelInit;
  readonly layout: Layout;
  readonly steps: StepPolicy;
  readonly validation: BestWeights;
  readonly facts: CodeFacts;
  /** The evaluation of the first weights. */
  readonly baseline: CodeEvaluation;
  /** The age of the weights that the last round has left. */
  settledAge = 0;
  /** The number of rows of the last round, if the code has told it. */
  rows: number | undefined;
  /** Whether it has trained nothing in the last round. */
  isIdle = false;
  readonly #call: CallCode;
  readonly #hasLocal: boolean;
  readonly #firstChecksum: string;
  readonly #core: CoreOfCode;
  /** The memory that this thread shares with the main thread. All weights go to the code and come back through it. */
  readonly #shared: Float32Array;
  readonly #checksums = new Checksums();
  /** By the checksum of the weights. */
  readonly #evaluations = new Map<string, CodeEvaluation>();
  #slot: TrainingSlot;
  /** The round after which the code has said that it has no further one. */
  #finishedAfter: number | undefined;
  /** The round that the code is training. The shared memory belongs to the code meanwhile. */
  #begun: number | undefined;
  #hasTrained = false;
  /** Other weights of which the shared memory still has a copy. */
  #copied: Float32Array | undefined;
  /** The result of the last training, until it is taken. It stays in the shared memory until something else needs that. */
  #trained: Float32Array | undefined;

  /**
   * @param start the flat weights of `started`. Later calls overwrite them
   * @throws CodeFailedError, CodeGoneError
   */
  constructor(
    init: ModelInit,
    slot: TrainingSlot,
    call: CallCode,
    started: CodeStarted,
    start: Float32Array,
    core: CoreOfCode,
  ) {
    const { tensors, rounds, frozen, method, hasScores } = started;
    this.#hasLocal = method?.hasLocal === true;
    this.#firstChecksum = this.#checksumOf(start);
    this.init = init;
    this.layout = layoutOf(tensors);
    this.#call = call;
    this.#core = core;
    this.#shared = start;
    this.#slot = slot;
    this.steps = { train: (weights, age) => this.#train(weights, age), update: (run) => run() };
    // Weights are validated only when a round has settled, never by their age.
    const never = { rows: 0, batchSize: 1, gap: Number.MAX_SAFE_INTEGER };
    this.validation = new BestWeights({ ...never, lossOf: (weights) => this.score(weights).loss });
    this.baseline = this.checked(start, 'the first weights');
    this.facts = { rounds, frozen, method, ...(hasScores && { hasScores }) };
  }

  /** The number of rounds of the run, if it is known. */
  get rounds(): number | undefined {
    return this.#finishedAfter ?? this.facts.rounds;
  }

  get hasEnded(): boolean {
    return this.endsBy(this.settledAge);
  }

  endsBy(age: number): boolean {
    return this.rounds !== undefined && this.#roundOf(age) >= this.rounds;
  }

  get isTraining(): boolean {
    return this.#begun !== undefined;
  }

  /** Gives the code the round after this age, and returns its number at once. */
  begin(weights: Float32Array, age: number): number {
    const round = this.#roundOf(age) + 1;
    const { index, of } = this.#slot;
    this.#call('begin', this.#tensorsOf(weights), round, { index, of });
    [this.#begun, this.#copied] = [round, undefined];
    return round;
  }

  exchange(train: Trainee['train']): Exchange {
    const trainee: Trainee = {
      layout: this.layout,
      baselineLoss: this.baseline.loss,
      train,
      referenceLoss: (weights) => this.score(weights).loss,
    };
    return { trainee, guard: { judge: refuseMerge }, staysUntrained: true, isDrifting: () => false };
  }

  /** The same weights with their tensors. Those of a file last only until the next call. @throws ModelError, or the disk's error */
  opened(snapshot: Snapshot): Snapshot {
    if (snapshot.file === undefined) return snapshot;
    readWeights(snapshot.file, this.#vacated());
    return { age: snapshot.age, tensors: this.#tensorsOf(this.#shared) };
  }

  /** The core has loaded weights. @param copy its array, if they came from `opened` */
  loaded(copy: Float32Array | undefined): void {
    this.#copied = copy;
  }

  /** Undefined if nothing was trained since the last call. They last only until the next call of any method. */
  takeTrained(): Float32Array | undefined {
    const trained = this.#trained;
    this.#trained = undefined;
    return trained;
  }

  /** The code has only one set of rows to evaluate on. */
  test(weights: Float32Array): Evaluation {
    return this.score(weights);
  }

  /** @param age that of the weights, if they are not the present ones @throws EvaluationError, CodeFailedError, CodeGoneError */
  score(weights: Float32Array, age = this.settledAge): CodeEvaluation {
    const key = this.#checksumOf(weights);
    const evaluation = this.#evaluations.get(key) ?? this.#evaluate(weights, age);
    this.#evaluations.delete(key);
    dropOldest(this.#evaluations.set(key, evaluation), MAX_EVALUATIONS);
    return evaluation;
  }

  judge(weights: Float32Array): readonly number[] | undefined {
    return this.#call('judge', this.#tensorsOf(weights));
  }

  /** What `score` has given for the weights of a file. That needs no shared memory, so it does not wait for a round of the code. */
  knownScoreOf(file: string): CodeEvaluation | undefined {
    return this.#evaluations.get(this.#checksumOfParts(partsOfFile(file)));
  }

  /** Evaluates weights of this validator, which must not be broken. @throws CodeFailedError, CodeGoneError */
  checked(weights: Float32Array, what: string, age?: number): CodeEvaluation {
    const evaluation = this.score(weights, age);
    if (!evaluation.isBroken) return evaluation;
    throw new CodeFailedError(
      `The loss of ${what} is not finite. Lower the learning rate. A site without validation rows should report no loss.`,
    );
  }

  /** See the operation. @throws CodeFailedError, CodeGoneError */
  endRun(weights: Float32Array, age: number): RunEnd {
    const evaluation = this.score(weights, age);
    const { metrics, otherMetrics, rank } = evaluation;
    // The newest result was measured a moment ago.
    const now = age < this.settledAge && rank !== undefined ? this.#evaluate(weights, age).rank : rank;
    const hasFirstWeights = this.#checksumOf(weights) === this.#firstChecksum;
    const best = this.init.spec.code?.best;
    const printed = printedOf(best, evaluation, this.baseline);
    const mismatch = this.#call('finish', this.#tensorsOf(weights), this.#roundOf(age), printed);
    const ranks = { first: this.baseline.rank, inItsRound: rank, now: mismatch === undefined ? now : undefined };
    const warnings = warningsOfResult({ best, hasFirstWeights, ...ranks });
    return { metrics: { ...metrics, ...otherMetrics }, warnings, mismatch };
  }

  repartition(slot: TrainingSlot): void {
    this.#slot = slot;
  }

  /** A loss that cannot be used becomes NaN, which is above every limit. */
  #evaluate(weights: Float32Array, age: number): CodeEvaluation {
    const result = this.#call('evaluate', this.#tensorsOf(weights), this.#roundOf(age));
    if ('error' in result) throw new EvaluationError(`The code has failed in an evaluation: ${result.error}`);
    const { spec } = this.init;
    const { loss: told, metrics, otherMetrics } = result;
    const isBroken = Number.isNaN(told);
    const loss = isBroken ? undefined : told;
    const ranked = spec.code?.best === undefined ? loss : result.rank;
    return {
      ...{ loss: loss ?? Number.NaN, accuracy: metrics.accuracy ?? Number.NaN, isBroken },
      ...{ metrics: { ...metrics, ...(loss !== undefined && { loss }) }, otherMetrics },
      // Local tensors belong to the last round, so no earlier weights can be used with them.
      rank: this.#hasLocal ? undefined : ranked,
      harm: isBroken ? undefined : (loss ?? ranked ?? (metrics.accuracy && -metrics.accuracy)),
    };
  }

  #train(weights: Float32Array, age: number): ReturnType<Trainee['train']> {
    const round = this.#begun ?? this.begin(weights, age);
    this.#begun = undefined;
    const result = this.#call('trained');
    if (result === undefined) throw new RangeError('The code has not begun a round.');
    const { tensors, rows, loss, isFinished, isIdle = false } = result;
    const what = `the weights of round ${round}`;
    const trained = flatWeightsOf(tensors, this.layout, what);
    // The average is evaluated anyway. This names code that is broken from its start.
    if (!this.#hasTrained) this.checked(trained, what, age + 1);
    this.#hasTrained = true;
    this.#trained = trained;
    this.rows = rows;
    this.isIdle = isIdle;
    if (isFinished) this.#finishedAfter = isIdle ? round - 1 : round;
    return { steps: 1, loss };
  }

  #checksumOf({ buffer, byteOffset, byteLength }: Float32Array): string {
    return this.#checksumOfParts([new Uint8Array(buffer, byteOffset, byteLength)]);
  }

  #checksumOfParts(parts: Iterable<Uint8Array>): string {
    const checksum = this.#checksums.begin('weights');
    for (const part of parts) checksum.add(part);
    return checksum.end().toString('base64');
  }

  /** After a change of the code, ages go on and rounds count anew. */
  #roundOf(age: number): number {
    return Math.max(0, age - (this.#slot.epochsFrom?.age ?? 0));
  }

  /** Copies weights into the shared memory, unless they are there. */
  #share(weights: Float32Array): Float32Array {
    if (weights.buffer !== this.#shared.buffer && weights !== this.#copied) this.#vacated().set(weights);
    return this.#shared;
  }

  /** The shared memory, once it may be overwritten. */
  #vacated(): Float32Array {
    if (this.isTraining) this.#core.finishRound();
    this.#copied = undefined;
    // Each answer of the main thread has a new object for the same memory, so they cannot be compared.
    if (this.#trained?.buffer instanceof SharedArrayBuffer) this.#trained = this.#trained.slice();
    return this.#shared;
  }

  #tensorsOf(weights: Float32Array): readonly NamedTensor[] {
    const shared = this.#share(weights);
    return this.layout.slots.map(({ name, shape, offset, length }) => ({
      name,
      shape,
      data: shared.subarray(offset, offset + length),
    }));
  }
}

function refuseMerge(): never {
  throw new RangeError('The weights of code are averaged only in common rounds.');
}

/** @throws CodeFailedError that names the first tensor that differs from the layout, or is not finite */
export function flatWeightsOf(tensors: readonly NamedTensor[], layout: Layout, what: string): Float32Array {
  checkSameTensors(tensors, layout.slots, what);
  try {
    return fromTensors(tensors, layout);
  } catch (error) {
    const broken = tensors.find(({ data }) => !allFinite(data));
    if (broken === undefined) throw error;
    throw new CodeFailedError(
      `In ${what}, tensor ${describe(broken)} has a number that is NaN or infinite, so they are discarded. Lower the learning rate.`,
    );
  }
}
