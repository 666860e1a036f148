import {
  hasValidationRows,
  type Lora,
  type LoraSettings,
  loraSettingsOf,
  servingPolicyOf,
} from '../../../../api/index.ts';
import { seeded, seedOf } from '../../../../lib/base/index.ts';
import { BadInputError, DataError, GIVEN_SETS, isInheritedSplit, notData } from '../../../data/index.ts';
import {
  type AdapterNetwork,
  type AdapterSession,
  type Checkpoint,
  copyAdapter,
  decoderNetwork,
  encoderNetwork,
  loadAdapterSession,
  openCheckpoint,
  openDecoder,
  openEncoder,
  pipelineSession,
  readAdapter,
  type TokenSequence,
} from '../../../pretrained/index.ts';
import { fromTensors, layoutOf } from '../../model/weight-layout.ts';
import { generation } from '../../task/generation.ts';
import type { Task } from '../../task/task.ts';
import type { ModelInput } from '../../types.ts';
import { fitTask } from '../fit-task.ts';
import { heldOutRows } from '../held-out-rows.ts';
import { decoderTokenization, tokenizationFor } from '../inherited-tokens.ts';
import { closeTables, type EngineOptions, type Prepared, type PretrainedContext, withProgress } from '../prepared.ts';
import { checkDeclaredSchema, pulledOf } from '../restore.ts';
import { vetNames } from '../vet-tables.ts';
import { encoderHeadOf, labelledInputOf } from './encoder-rows.ts';
import { type EvaluationPlan, evaluationPlanOf } from './evaluation-plan.ts';
import { LoraModel } from './lora-model.ts';
import { loraOversight } from './lora-oversight.ts';
import { decoderTables, encoderTables, type LoraTables } from './lora-tables.ts';
import { trainThrough } from './remote-pipeline.ts';
import { headRowsOf } from './row-clipping.ts';
import { scheduleOf } from './schedule.ts';
import { countTokens, readTokens } from './token-rows.ts';

const SIGN_OF_LIFE_MS = 30_000;

type PreparedLora = Omit<Prepared, 'backend'>;

/** The rows are no longer those that release 0.3.0 has split. */
class RowsChangedError extends Error {}

/** What differs between encoders and decoders. */
interface Kind<Example> {
  readonly tables: LoraTables;
  readonly dimensions: number;
  /** False if its rows are images. */
  readonly hasTokens: boolean;
  network(): AdapterNetwork<Example>;
  /** Absent: the whole base is loaded here. */
  session?(network: AdapterNetwork<Example>, longest: number): AdapterSession<Example>;
  task(trainingRows: Int32Array): Task;
  exampleOf(row: Float32Array, label: number, task: Task): Example;
}

export interface LoraContext extends PretrainedContext {
  /** Replaces the tokenizing of a language model's rows, so that many learners of one process can share them. */
  readonly decoderTables?: typeof decoderTables;
}

/** Tokenizes the data, and loads the base with a new or a restored adapter. @throws DataError, ModelError, PretrainedError */
export async function prepareLora(options: EngineOptions, lora: Lora, context: LoraContext): Promise<PreparedLora> {
  const checkpoint = await openCheckpoint(context.base.folder);
  const prepare = options.model.spec.task === 'generation' ? prepareDecoder : prepareEncoder;
  try {
    return await prepare(checkpoint, options, lora, context);
  } catch (error) {
    // Only the old tokens show whether the rows have changed. If they have, the current ones apply.
    const mayEnd = options.split !== 'position' && isInheritedSplit(options.split);
    if (
      !(
        mayEnd &&
        (error instanceof RowsChangedError || (error instanceof DataError && error.cause instanceof BadInputError))
      )
    )
      throw error;
    return prepare(checkpoint, { ...options, split: 'none' }, lora, context);
  }
}

async function prepareDecoder(
  checkpoint: Checkpoint,
  options: EngineOptions,
  lora: Lora,
  context: LoraContext,
): Promise<PreparedLora> {
  const model = await openDecoder(checkpoint, { isExact: context.load.executor.isExact });
  const template = options.model.spec.architecture.pretrained?.chatTemplate;
  const text = template === undefined ? model : await model.withChatTemplate(template);
  const { pipelinePort: port } = options;
  const onWaiting = signOfLife(options);
  return assemble<TokenSequence>(options, context, {
    ...(port && {
      session: (network, longest) =>
        pipelineSession(network, model.hiddenSize, (pass) => trainThrough(port, pass, onWaiting), longest),
    }),
    tables: await (context.decoderTables ?? decoderTables)(
      { ...model, ...text, maxLength: lora.maxLength },
      options,
      context,
    ),
    dimensions: model.hiddenSize,
    hasTokens: true,
    network: () => decoderNetwork(model, lora),
    task: generation,
    exampleOf: readTokens,
  });
}

async function prepareEncoder(
  checkpoint: Checkpoint,
  options: EngineOptions,
  lora: Lora,
  context: PretrainedContext,
): Promise<PreparedLora> {
  const { spec } = options.model;
  const model = (await openEncoder(checkpoint)).withTokenization(tokenizationFor(options.split));
  const read = await encoderTables(model, options, context);
  const { tables: vetted, isVetted } = vetNames(options, read);
  const tables = { ...read, ...vetted };
  const head = encoderHeadOf(spec.task, tables.shared.classes);
  const prepared = await assemble(options, context, {
    tables,
    dimensions: model.dimensions,
    hasTokens: model.modality === 'text',
    network: () => encoderNetwork(model, lora, head),
    task: (rows) => fitTask(spec, tables.shared, rows, options.targetScaling),
    exampleOf: (row, label, task) => labelledInputOf(model.modality === 'text', row, label, task),
  });
  return { ...prepared, isVetted };
}

/** It closes the tables if it fails. */
async function assemble<Example>(
  options: EngineOptions,
  { load, base }: PretrainedContext,
  kind: Kind<Example>,
): Promise<PreparedLora> {
  const { tables } = kind;
  const { rows, columns, classes, schema, splitBy, notes = [] } = tables.shared;
  const { spec, uid } = options.model;
  try {
    const network = kind.network();
    const pulled = pulledOf(options);
    if (pulled !== undefined) checkDeclaredSchema(tables, spec, pulled.description);
    const restored = pulled && fromTensors(pulled.tensors, layoutOf(network.parameters));
    const settings = loraSettingsOf(spec);
    const { work } = network.costs;
    const workload = { isGeneration: spec.task === 'generation', rows, meanTokens: tables.meanTokens, work };
    const givenTestRows =
      splitBy?.kind === 'given' ? splitBy.values.filter((set) => set === GIVEN_SETS.test).length : undefined;
    const plan = evaluationPlanOf({ ...workload, givenTestRows }, settings, spec.data.split.validationRows);
    const effective = withSettings(options, settings, plan);
    const split = heldOutRows(withProgress(tables.shared, options), effective);
    if (isInheritedSplit(options.split) && !isInheritedSplit(split.summary.record)) throw new RowsChangedError();
    const task = kind.task(split.fitted);
    const schedule = scheduleOf(spec.learning, settings, split.train.length);
    schedule.follow(options.partition.trained, options.partition.epochsFrom);
    const existing = base.adapter && (await readAdapter(base.adapter));
    const lora = spec.architecture.pretrained?.lora;
    const compiled = new LoraModel({
      network,
      session:
        kind.session?.(network, tables.longest) ??
        (await loadAdapterSession(network, tables.longest, load, signOfLife(options))),
      runtime: load.executor.name,
      isExact: load.executor.isExact === true,
      task,
      columns,
      exampleOf: (row, label) => kind.exampleOf(row, label, task),
      settings,
      decaySteps: spec.learning.optimizer.decaySteps,
      rateFactor: schedule.factor,
      firstAge: schedule.firstAge,
      start: existing && lora && ((tensors) => copyAdapter(existing, tensors, lora)),
      privacy: spec.learning.privacy && {
        headRows: workload.isGeneration ? undefined : headRowsOf(tables.shared, split.fitted),
      },
      random: seeded(seedOf(uid)),
    });
    if (restored !== undefined) compiled.write(restored);
    const ownNotes = tables.own?.notes;
    const input: ModelInput = {
      columns: kind.dimensions,
      classes,
      scaling: { factor: 1 },
      notes: [notData(noteOf(settings, plan, spec.learning.privacy !== undefined)), ...notes],
      ...(schema && { schema }),
      ...(ownNotes && { ownNotes }),
      ...(decoderTokenization(options) === 3 && { tokenization: 3 }),
      ...(task.output.scaling && { targetScaling: task.output.scaling }),
    };
    return {
      options: effective,
      tables,
      split,
      compiled,
      input,
      ...(!kind.session && { blueprint: { spec, adapter: { longest: tables.longest, rows: split.train.length } } }),
      oversight: loraOversight(compiled, plan, spec),
      ...(kind.hasTokens && { lengthOf: ({ features }) => countTokens(features) }),
      ...(spec.learning.epochs && { epochs: schedule }),
    };
  } catch (error) {
    closeTables(tables);
    throw error;
  }
}

/** A worker that is silent for long counts as hung, and a step of a large model can take an hour. */
function signOfLife({ log, model, now = () => performance.now() }: EngineOptions): () => void {
  let last = now();
  return () => {
    if (now() - last < SIGN_OF_LIFE_MS) return;
    last = now();
    log?.('debug', 'still computing', { model: model.name });
  };
}

function withSettings(options: EngineOptions, settings: LoraSettings, plan: EvaluationPlan): EngineOptions {
  const { spec } = options.model;
  const { batchSize, localSteps } = settings;
  const validationRows = hasValidationRows(spec, servingPolicyOf(spec)) ? plan.validationRows : undefined;
  const data = { ...spec.data, split: { ...spec.data.split, testRows: plan.testRows, validationRows } };
  const optimizer = { ...spec.learning.optimizer, learningRate: String(settings.learningRate(1)) };
  const learning = { ...spec.learning, batchSize, localSteps, optimizer };
  // Token ids and preprocessed pixels are not scaled.
  return { ...options, scaling: { factor: 1 }, model: { ...options.model, spec: { ...spec, data, learning } } };
}

function noteOf(
  { learningRate, batchSize, localSteps, everyAge }: LoraSettings,
  { testRows }: EvaluationPlan,
  isPrivate: boolean,
): string {
  const rate = learningRate(2) === learningRate(1) ? learningRate(1) : `${learningRate(1)} (more in a fleet)`;
  return (
    `LoRA has its own defaults. In effect: AdamW, learningRate ${rate}, ${isPrivate ? '' : `batchSize ${batchSize}, `}` +
    `localSteps ${localSteps}, everyAge ${everyAge}, testRows ${testRows}.`
  );
}
