import { hasOwnProbe } from '../../api/index.ts';
import type { Claim } from '../../audit/index.ts';
import { seeded, seedOf } from '../../base/index.ts';
import type { PartitionSlot } from '../../data/index.ts';
import {
  applyScaling,
  BadInputError,
  featuresOf,
  givenScaling,
  type Instance,
  ModelError,
  originsOf,
  overflowMessage,
  type Rows,
  Sample,
  type Scaling,
  scalingOf,
  type Tables,
} from '../../data/index.ts';
import type { Repeated } from '../audit/types.ts';
import { TrainingDivergedError } from '../errors.ts';
import { Participant } from '../exchange/participant.ts';
import { createStrategy, packingOf } from '../exchange/strategies.ts';
import type { Way } from '../exchange/strategy.ts';
import { vocabularyOf } from '../model/topology.ts';
import { allFinite, fromTensors, toTensors } from '../model/weight-layout.ts';
import type { DpSgd } from '../privacy/dp-sgd.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import type {
  BlendTerms,
  Evaluation,
  Learner,
  LentRows,
  MergeOutcome,
  ModelInit,
  ModelInput,
  Sender,
  Snapshot,
  Updated,
  ValidatedSnapshot,
} from '../types.ts';
import { Baseline } from './baseline.ts';
import { BestWeights } from './best-weights.ts';
import { divergedMessage } from './diverged-message.ts';
import { Evaluator } from './evaluator.ts';
import { heldOutRows } from './held-out-rows.ts';
import { modelInputOf } from './model-input.ts';
import { fullOversight } from './oversight.ts';
import { prepare } from './prepare.ts';
import { closeTables, type EngineOptions, type Prepared, withProgress } from './prepared.ts';
import { dpSgdOf } from './private-training.ts';
import { TrainingRows } from './training-rows.ts';

export type { EngineOptions };

/**
 * Trains one model on this thread: reads its data, and connects its CompiledModel with the strategy of the fleet.
 * Every method is synchronous. The training worker runs it; see Learner for what the methods do.
 */
export class Engine {
  readonly backend: Prepared['backend'];
  readonly #model: ModelInit;
  readonly #compiled: Compiled;
  readonly #evaluator: Evaluator;
  readonly #vocabulary: number | undefined;
  readonly #scaling: Scaling;
  readonly #test: Sample;
  readonly #reference: Sample;
  /** Absent if no rows are held out for validation. */
  readonly #validation: BestWeights | undefined;
  readonly #validationRows: Rows;
  readonly #tables: Tables;
  /** Present if the rows of the tables are not the model's input. */
  readonly #input: ModelInput | undefined;
  readonly #trainingRows: TrainingRows;
  /** Present with `learning.baseline`. */
  readonly #baseline: Baseline | undefined;
  /** With `learning.privacy`, it trains instead of `#trainingRows`. */
  readonly #dpSgd: DpSgd | undefined;
  /** Steps that the next update takes with it. */
  #leased = 0;
  readonly #participant: Participant;
  /** Evaluation of the present weights; undefined once they have changed. */
  #evaluation: Evaluation | undefined;

  private constructor({ compiled, options, tables, split, input, ...prepared }: Prepared) {
    const { shared, own, scale } = tables;
    const { spec, uid, probeSeed } = options.model;
    const { oversight = fullOversight(compiled, spec) } = prepared;
    this.backend = prepared.backend;
    this.#input = input;
    this.#tables = tables;
    this.#model = options.model;
    this.#compiled = compiled;
    this.#vocabulary = vocabularyOf(spec.architecture);
    const evaluator = new Evaluator(compiled);
    this.#evaluator = evaluator;

    const given = options.scaling ?? tables.scaling;
    this.#scaling =
      given === undefined
        ? scalingOf(withProgress(shared, options), split.train, this.#vocabulary === undefined ? scale : 1)
        : givenScaling(given, shared.columns, options.model.name, originsOf(shared.schema));
    this.#test = new Sample(shared, split.test, this.#scaling);
    const { train, validation, reference } = heldOutRows(withProgress(shared, options), split.train, spec, probeSeed);
    this.#validationRows = validation;
    const sample = validation.length > 0 ? new Sample(shared, validation, this.#scaling) : undefined;
    if (sample !== undefined) {
      const lossOf = (weights: Float32Array): number => evaluator.evaluate(weights, sample).loss;
      this.#validation = new BestWeights({
        lossOf,
        rows: sample.size,
        batchSize: spec.learning.batchSize,
        gap: oversight.validationGap,
      });
    }
    const sampleOf = (rows: Rows): Sample => new Sample(shared, rows, this.#scaling);
    this.#reference = sampleOf(reference.subarray(0, oversight.referenceRows));
    const trained = {
      model: options.model,
      table: own ?? shared,
      rows: own === undefined ? train : Int32Array.from({ length: own.rows }, (_, row) => row),
      scaling: this.#scaling,
      targetScaling: compiled.task.output.scaling,
      vocabulary: this.#vocabulary,
      // Validators of one model draw different mini-batches.
      random: seeded(seedOf(`${uid}/${options.partition.index}/${options.resume?.age ?? 0}`)),
    };
    this.#trainingRows = new TrainingRows(trained, options.partition);
    this.#dpSgd = dpSgdOf(spec, compiled, tables, this.#scaling);

    const start = new Float32Array(compiled.layout.size);
    compiled.read(start);
    this.#baseline =
      prepared.copy &&
      new Baseline({
        ...{ compiled: prepared.copy, start, test: this.#test, validation: sample, learning: spec.learning },
        rows: new TrainingRows({ ...trained, random: seeded(seedOf(`${uid}/baseline`)) }, options.partition),
      });
    this.#participant = new Participant({
      uid,
      start,
      strategy: createStrategy(spec.learning, compiled.layout.size),
      packing: packingOf(spec.learning.compression),
      ...oversight.exchange({
        reference,
        sampleOf,
        evaluator,
        random: seeded(seedOf(`${uid}/${options.partition.index}/judging`)),
        train: (weights, age) => this.#train(weights, age),
        validators: () => this.#trainingRows.partition.of,
      }),
    });
    if (options.resume !== undefined) this.load(options.resume);
  }

  /** @throws BackendUnavailableError, DataError, ModelError, PretrainedError */
  static async create(loadBackend: () => Promise<Backend>, given: EngineOptions): Promise<Engine> {
    const prepared = await prepare(loadBackend, given);
    try {
      return new Engine(prepared);
    } catch (error) {
      prepared.compiled.dispose();
      prepared.copy?.dispose();
      closeTables(prepared.tables);
      throw error;
    }
  }

  get age(): number {
    return this.#participant.own.age;
  }

  /** Name of the runtime that computes the model. */
  get runtime(): string {
    return this.#compiled.runtime;
  }

  get maxMessageBytes(): number {
    return this.#participant.maxMessageBytes;
  }

  /** What others may see. With `data.probe: own` it has no notes, since they can quote rows. */
  get input(): ModelInput {
    const { notes, ownNotes, ...input } = this.inputWithNotes;
    return hasOwnProbe(this.#model.spec.data) ? input : this.inputWithNotes;
  }

  get inputWithNotes(): ModelInput {
    if (this.#input !== undefined) return this.#input;
    const { task, notes } = this.#compiled;
    const input = modelInputOf(this.#tables, this.#model.spec.architecture, this.#scaling, task.output.scaling);
    return notes.length === 0 ? input : { ...input, notes: [...notes, ...(input.notes ?? [])] };
  }

  /** See Learner.update. @throws TrainingDivergedError; weights and age are then as before the call */
  update(leased = 0): Updated {
    this.#evaluation = undefined;
    this.#leased = Math.min(leased, this.#dpSgd?.maxSteps ?? 0);
    const updated = this.#participant.update();
    this.#baseline?.follow(updated.age);
    // With an own probe, only certified versions are validated.
    if (hasOwnProbe(this.#model.spec.data)) return updated;
    const isPrivate = this.#dpSgd !== undefined;
    // Without steps, the age at which the next validation is due may never come.
    this.#validation?.observe(this.#participant.average, updated.age, isPrivate && leased === 0);
    return isPrivate ? { ...updated, loss: Number.NaN, unused: leased - this.#leased } : updated;
  }

  message(way?: Way): Uint8Array | undefined {
    return this.#participant.message(way);
  }

  merge(bytes: Uint8Array, sender?: Sender): MergeOutcome {
    this.#evaluation = undefined;
    return this.#participant.merge(bytes, sender);
  }

  frame(): Uint8Array {
    return this.#participant.frame();
  }

  blend(bytes: Uint8Array, terms: BlendTerms): MergeOutcome {
    return this.#participant.blend(bytes, terms);
  }

  adopt(bytes: Uint8Array): void {
    this.#evaluation = undefined;
    this.#participant.adopt(bytes);
  }

  evaluate(snapshot?: Snapshot): Evaluation {
    if (snapshot !== undefined) return this.#evaluator.evaluateFully(this.#flat(snapshot), this.#test);
    this.#evaluation ??= this.#evaluator.evaluateFully(this.#participant.average, this.#test);
    const alone = this.#baseline?.metrics();
    return alone === undefined ? this.#evaluation : { ...this.#evaluation, alone };
  }

  validate(snapshot?: Snapshot): number | undefined {
    const weights = snapshot === undefined ? this.#participant.average : this.#flat(snapshot);
    return this.#validation?.lossOf(weights);
  }

  best(limit: number): ValidatedSnapshot | undefined {
    const best = this.#validation?.best;
    if (best === undefined || best.loss >= limit) return undefined;
    return { age: best.age, tensors: toTensors(best.flat, this.#compiled.layout), validationLoss: best.loss };
  }

  snapshot(): Snapshot {
    return { age: this.age, tensors: toTensors(this.#participant.average, this.#compiled.layout) };
  }

  load(snapshot: Snapshot): void {
    const flat = this.#flat(snapshot);
    if (!Number.isSafeInteger(snapshot.age) || snapshot.age < 0) {
      throw new ModelError(`The weights have age ${snapshot.age}, which is not a number of updates.`);
    }
    this.#evaluation = undefined;
    this.#participant.load(flat, snapshot.age);
  }

  score(snapshot?: Snapshot): Evaluation {
    const { average } = this.#participant;
    const weights = snapshot === undefined ? average : this.#flat(snapshot);
    return this.#evaluator.evaluate(weights, this.#reference);
  }

  /** @throws BadInputError if an instance is wrong or overflows; TrainingDivergedError if the model's own data overflow too */
  predict(instances: readonly Instance[]): number[][] {
    if (this.#input !== undefined)
      throw new BadInputError(`Model ${this.#model.name} answers with certified versions only. Ask for one of them.`);
    const { columns, schema } = this.#tables.shared;
    const shape = { model: this.#model.name, columns, vocabulary: this.#vocabulary, schema };
    const features = featuresOf(instances, shape);
    applyScaling(features, this.#scaling);
    return this.#evaluator.predict(this.#participant.average, features, instances.length).map((prediction, i) => {
      // The features are checked too, since an activation can turn infinity into a finite number.
      if (!allFinite(features.subarray(i * columns, (i + 1) * columns)))
        throw new BadInputError(overflowMessage(i, shape));
      if (prediction !== undefined) return prediction;
      if (Number.isFinite(this.score().loss)) throw new BadInputError(overflowMessage(i, shape));
      throw new TrainingDivergedError(divergedMessage(this.#model, this.age));
    });
  }

  validationRow(at: number): Float32Array | undefined {
    const { shared, own } = this.#tables;
    const row = this.#validationRows[Math.floor(at * this.#validationRows.length)];
    if (row === undefined || own !== undefined || this.#input !== undefined) return undefined;
    return shared.read(Int32Array.of(row));
  }

  repartition(slot: PartitionSlot): void {
    this.#trainingRows.repartition(slot);
    this.#baseline?.repartition(slot);
  }

  lend(rows: LentRows | undefined): void {
    this.#trainingRows.lend(rows);
  }

  readonly audit: Learner['audit'] = undefined;
  readonly maxStateBytes = 0;

  takeClaims(): Claim[] {
    return [];
  }

  openClaim(): Uint8Array | undefined {
    return undefined;
  }

  repeat(): Repeated {
    return { verdict: 'incomparable', why: 'this validator does not audit the model' };
  }

  dispose(): void {
    this.#compiled.dispose();
    this.#baseline?.dispose();
    closeTables(this.#tables);
  }

  /** @throws ModelError if the weights belong to another model */
  #flat({ tensors }: Snapshot): Float32Array {
    return fromTensors(tensors, this.#compiled.layout);
  }

  #train(weights: Float32Array, age: number): { readonly steps: number; readonly loss: number } {
    const localSteps = this.#dpSgd === undefined ? this.#model.spec.learning.localSteps : this.#leased;
    this.#compiled.write(weights);
    let sum = 0;
    for (let step = 0; step < localSteps; step++) {
      if (this.#dpSgd === undefined) {
        const { features, labels } = this.#trainingRows.next();
        sum += this.#compiled.step(features, labels, age + step + 1);
      } else this.#dpSgd.step(age + step + 1);
    }
    if (!Number.isFinite(sum) || !this.#compiled.read(weights)) {
      throw new TrainingDivergedError(divergedMessage(this.#model, age));
    }
    return { steps: localSteps, loss: sum / localSteps };
  }
}
