import { hasOwnProbe, type Unaudited } from '../../../api/index.ts';
import { seeded, seedOf } from '../../../lib/base/index.ts';
import type { Claim } from '../../../network/audit/index.ts';
import { BadInputError, type Instance, ModelError, type Sample, type Tables } from '../../data/index.ts';
import type { Audits } from '../audit/audits.ts';
import type { Auditability, ClaimedUpdate, Committed, Repeated } from '../audit/types.ts';
import { Participant } from '../exchange/participant.ts';
import { createStrategy, packingOf } from '../exchange/strategies.ts';
import type { Way } from '../exchange/strategy.ts';
import { checkJobWeights } from '../model/job-size.ts';
import { fromTensors, toTensors } from '../model/weight-layout.ts';
import type { Rounds } from '../rounds/rounds.ts';
import type { Round, RoundOutcome, RoundPlan, TaskResult, TaskSetup } from '../rounds/types.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import type {
  BlendTerms,
  ErrorAnalysis,
  Evaluation,
  LentRows,
  MergeOutcome,
  ModelInit,
  ModelInput,
  Sender,
  Snapshot,
  TrainingSlot,
  Updated,
  ValidatedSnapshot,
} from '../types.ts';
import { calibrationOf } from './calibrate.ts';
import { BestWeights } from './core/best-weights.ts';
import { type EngineRows, engineRowsOf } from './engine-rows.ts';
import { Evaluator } from './evaluator.ts';
import { analysisOf } from './features/analysis/error-analysis.ts';
import { auditedSteps } from './features/audits/audited-steps.ts';
import type { AuditsFactory } from './features/audits/prepare-audits.ts';
import { Baseline } from './features/baseline.ts';
import { untilLastEpoch } from './features/epochs.ts';
import { predictionsOf } from './features/predictions/predictions.ts';
import { privateSteps } from './features/privacy.ts';
import { prepareRounds } from './features/workers/prepare-rounds.ts';
import { fullOversight } from './oversight.ts';
import { ownMisfitsOf } from './own-misfits.ts';
import { prepare } from './prepare.ts';
import { closeTables, type EngineOptions, type Prepared } from './prepared.ts';
import { pinsPulled, pulledOf } from './restore.ts';
import { plainSteps, type StepPolicy } from './step-policy.ts';
import type { TrainingRows } from './training-rows.ts';

export type { EngineOptions };

/**
 * Trains one model on this thread: reads its data, and connects its CompiledModel with the strategy of the fleet.
 * Every method is synchronous. The training worker runs it; see Learner for what the methods do.
 */
export class Engine {
  readonly backend: Prepared['backend'];
  readonly audit: Auditability | undefined;
  readonly split: Prepared['split']['summary'];
  readonly misfits: readonly string[];
  readonly #model: ModelInit;
  readonly #compiled: Compiled;
  readonly #evaluator: Evaluator;
  readonly #rows: EngineRows;
  readonly #reference: Sample;
  /** Absent if no rows are held out for validation. */
  readonly #validation: BestWeights | undefined;
  readonly #tables: Tables;
  readonly #trainingRows: TrainingRows;
  /** Present with `learning.baseline`. */
  readonly #baseline: Baseline | undefined;
  readonly #steps: StepPolicy;
  readonly #epochs: Prepared['epochs'];
  /** Present if `audit` has terms. */
  readonly #audits: Audits | undefined;
  readonly #participant: Participant;
  readonly #createRounds: () => Rounds;
  /** Absent until the first worker comes. */
  #rounds: Rounds | undefined;
  /** Evaluation of the present weights; undefined once they have changed. */
  #evaluation: Evaluation | undefined;

  private constructor(prepared: Prepared, auditing: AuditsFactory | Unaudited | undefined) {
    const { compiled, options, tables } = prepared;
    const { model } = options;
    const { spec, uid } = model;
    const { oversight = fullOversight(compiled, spec) } = prepared;
    this.backend = prepared.backend;
    this.split = prepared.split.summary;
    this.misfits = ownMisfitsOf(prepared);
    this.#tables = tables;
    this.#model = model;
    this.#compiled = compiled;
    const evaluator = new Evaluator(compiled);
    this.#evaluator = evaluator;

    this.#rows = engineRowsOf(prepared);
    const { scaling, train, reference, test, validation, sampleOf, trainingRows, own } = this.#rows;
    const calibrate = calibrationOf(prepared, validation);
    this.#validation =
      validation &&
      new BestWeights({
        lossOf: (weights) => evaluator.evaluate(weights, validation).loss,
        calibrate,
        rows: validation.size,
        batchSize: spec.learning.batchSize,
        gap: oversight.validationGap,
      });
    this.#reference = sampleOf(reference.subarray(0, oversight.referenceRows));
    // Validators of one model draw different mini-batches.
    this.#trainingRows = trainingRows(`${options.partition.index}/${options.resume?.age ?? 0}`);

    const start = new Float32Array(compiled.layout.size);
    compiled.read(start);
    if (pulledOf(options) !== undefined) this.#validation?.startWith(start, pinsPulled(options));
    // Its self-test overwrites the weights in the model.
    const audits = typeof auditing === 'function' ? auditing(train, scaling) : undefined;
    this.#audits = audits;
    this.audit = typeof auditing === 'object' ? { unaudited: auditing } : audits && { terms: audits.terms };
    const context = { model, compiled, rows: this.#trainingRows };
    const steps =
      privateSteps(context, { ...tables, ...(own && { own }) }, scaling) ??
      (audits ? auditedSteps(context, audits, oversight.firstClaimedAge) : plainSteps(context));
    const { epochs } = prepared;
    this.#epochs = epochs;
    this.#steps = epochs ? untilLastEpoch(steps, () => epochs.lastAge(this.#trainingRows.partition.of)) : steps;
    this.#baseline =
      prepared.copy &&
      new Baseline({
        ...{ compiled: prepared.copy, start, test, validation, calibrate, learning: spec.learning },
        rows: trainingRows('baseline'),
      });
    this.#participant = new Participant({
      uid,
      start,
      strategy: createStrategy(spec.learning, compiled.layout.size),
      packing: packingOf(spec.learning.compression),
      limitsGrowth: audits !== undefined,
      sentTrained: audits && ((payload, frame) => audits.sent(payload, frame)),
      ...oversight.exchange({
        reference,
        sampleOf,
        evaluator,
        random: seeded(seedOf(`${uid}/${options.partition.index}/judging`)),
        train: (...from) => this.#rounds?.train(this.#steps.train, ...from) ?? this.#steps.train(...from),
        validators: () => this.#trainingRows.partition.of,
      }),
    });
    this.#createRounds = prepareRounds(prepared, this.#rows, this.#participant, () => this.#trainingRows.partition.of);
    if (options.resume !== undefined) this.load(options.resume);
  }

  /** @throws BackendUnavailableError, DataError, ModelError, PretrainedError */
  static async create(
    loadBackend: () => Promise<Backend>,
    given: EngineOptions,
    prepareWith = prepare,
  ): Promise<Engine> {
    const prepared = await prepareWith(loadBackend, given);
    try {
      if (given.maxWeights !== undefined) checkJobWeights(prepared.compiled.layout.size, given.maxWeights);
      // It imports keys and libp2p, which other Models should not pay for in time and memory.
      const auditing = given.model.spec.learning.audit && (await import('./features/audits/prepare-audits.ts'));
      return new Engine(prepared, await auditing?.prepareAudits(given, prepared));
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

  get maxStateBytes(): number {
    return this.#audits?.stateBytes ?? 0;
  }

  /** What others may see. It has no notes on own data, since they can quote rows. */
  get input(): ModelInput {
    const { notes, ownNotes, ...input } = this.inputWithNotes;
    return notes === undefined || hasOwnProbe(this.#model.spec.data) ? input : { ...input, notes };
  }

  get inputWithNotes(): ModelInput {
    return this.#rows.input;
  }

  /** See Learner.update. @throws TrainingDivergedError; weights and age are then as before the call */
  update(leased = 0): Updated {
    this.#evaluation = undefined;
    const updated = this.#steps.update(() => this.#participant.update(), leased);
    this.#baseline?.follow(updated.age);
    // Without steps, the age at which the next validation is due may never come.
    this.#validation?.observe(
      this.#participant.average,
      updated.age,
      updated.end === 'now' || (updated.unused !== undefined && leased === 0),
    );
    return updated;
  }

  message(way?: Way): Uint8Array | undefined {
    return this.#participant.message(way);
  }

  merge(bytes: Uint8Array, given?: Sender): MergeOutcome {
    const sender = this.#rounds?.weigh(given) ?? given;
    this.#evaluation = undefined;
    if (sender?.isMeasured !== true) return this.#participant.merge(bytes, sender);
    const { own } = this.#participant;
    const loss = () => this.#validation?.lossOf(own.flat) ?? this.#evaluator.evaluate(own.flat, this.#reference).loss;
    const before = loss();
    const outcome = this.#participant.merge(bytes, sender);
    return outcome.accepted ? { ...outcome, losses: { before, after: loss() } } : outcome;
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
    if (snapshot !== undefined) return this.#evaluator.evaluateFully(this.#flat(snapshot), this.#rows.test);
    this.#evaluation ??= this.#evaluator.evaluateFully(this.#participant.average, this.#rows.test);
    const alone = this.#baseline?.metrics();
    return alone === undefined ? this.#evaluation : { ...this.#evaluation, alone };
  }

  analyze(snapshot: Snapshot): ErrorAnalysis {
    const context = { table: this.#tables.shared, rows: this.#rows, evaluator: this.#evaluator };
    return analysisOf(this.#flat(snapshot), { ...context, name: this.#model.spec.task, task: this.#compiled.task });
  }

  validate(snapshot?: Snapshot): number | undefined {
    const weights = snapshot === undefined ? this.#participant.average : this.#flat(snapshot);
    return this.#validation?.lossOf(weights);
  }

  best(limit: number): ValidatedSnapshot | undefined {
    const best = this.#validation?.best;
    const isPinned = this.#validation?.isFinal === true && hasOwnProbe(this.#model.spec.data);
    if (best === undefined || (best.loss >= limit && !isPinned)) return undefined;
    return {
      age: best.age,
      tensors: toTensors(best.flat, this.#compiled.layout),
      validationLoss: best.loss,
      ...(isPinned && { isPinned }),
    };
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
    this.#rounds?.reset();
  }

  score(snapshot?: Snapshot): Evaluation {
    const { average } = this.#participant;
    const weights = snapshot === undefined ? average : this.#flat(snapshot);
    return this.#evaluator.evaluate(weights, this.#reference);
  }

  /** @throws BadInputError if an instance is wrong or overflows; TrainingDivergedError if the model's own data overflow too */
  predict(instances: readonly Instance[]): number[][] {
    if (!this.#rows.areInput)
      throw new BadInputError(`Model ${this.#model.name} answers with certified versions only. Ask for one of them.`);
    const { average: weights } = this.#participant;
    const context = { model: this.#model, table: this.#tables.shared, rows: this.#rows, evaluator: this.#evaluator };
    return predictionsOf(instances, { ...context, weights, age: this.age, referenceLoss: () => this.score().loss });
  }

  validationRow(at: number): Float32Array | undefined {
    return this.#rows.validationRow(at);
  }

  repartition({ trained, ...slot }: TrainingSlot): void {
    this.#epochs?.follow(trained);
    this.#trainingRows.repartition(slot);
    this.#baseline?.repartition(slot);
  }

  lend(rows: LentRows | undefined): void {
    this.#trainingRows.lend(rows);
  }

  takeClaims(): Claim[] {
    return this.#audits?.takeClaims() ?? [];
  }

  openClaim(claim: Claim, committed?: Committed): Uint8Array | undefined {
    return this.#audits?.openClaim(claim, committed);
  }

  repeat(update: ClaimedUpdate): Repeated {
    const auditor = { weights: this.#participant.own.flat, validators: this.#trainingRows.partition.of };
    return (
      this.#audits?.repeat(update, auditor) ?? {
        verdict: 'incomparable',
        why: 'this validator does not audit the model',
      }
    );
  }

  taskSetup(): TaskSetup {
    this.#rounds ??= this.#createRounds();
    return this.#rounds.setup;
  }

  openRound(plan: RoundPlan): Round | undefined {
    this.#rounds ??= this.#createRounds();
    return this.#rounds.open(plan);
  }

  closeRound(results: readonly TaskResult[]): RoundOutcome {
    return this.#rounds?.close(results) ?? { isApplied: false, refused: [] };
  }

  clearMomentum(): void {
    this.#rounds?.clearMomentum();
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
}
