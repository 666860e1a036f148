/** Assembles one model in the training thread: the model itself, the features of the list, and the core. */

import { type Architecture, hasCommonRounds, hasOwnProbe } from '../../../api/index.ts';
import { checkJobWeights } from '../model/job-size.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import type { LearnerFacts, ModelInput } from '../types.ts';
import { BuiltInModel, type FeatureContext } from './built-in-model.ts';
import { Core } from './core/core.ts';
import type { Extension } from './core/feature.ts';
import type { Handlers } from './core/operation.ts';
import { coreOperations } from './core/operations.ts';
import { FEATURES } from './features/list.ts';
import { ownMisfitsOf } from './own-misfits.ts';
import { prepare } from './prepare.ts';
import { closeTables, type EngineOptions, type Prepared } from './prepared.ts';
import type { Operations } from './protocol.ts';
import { pinsPulled, pulledOf } from './restore.ts';

export type { EngineOptions };

/** One model in training, as its thread sees it. It has the methods of Learner, but they are synchronous. */
export interface Engine extends Handlers<Operations>, LearnerFacts {
  /** What others may see. It has no notes on own data, since they can quote rows. */
  readonly input: ModelInput;
  readonly inputWithNotes: ModelInput;
  readonly misfits: readonly string[];
  readonly split: Prepared['split']['summary'];
  readonly age: number;
  /** Name of the runtime that computes the model. */
  readonly runtime: string;
  dispose(): void;
}

/** @throws BackendUnavailableError, DataError, ModelError, PretrainedError */
export async function createEngine(
  loadBackend: () => Promise<Backend>,
  given: EngineOptions,
  prepareWith = prepare,
): Promise<Engine> {
  const features = await Promise.all(FEATURES.map(({ load }) => load()));
  const prepared = await prepareWith(loadBackend, given);
  const dispose = disposerOf(prepared);
  try {
    const { compiled, options } = prepared;
    if (given.maxWeights !== undefined) checkJobWeights(compiled.layout.size, given.maxWeights);
    const model = new BuiltInModel(prepared);
    // They are read before the features start, which may compute with the model.
    const start = new Float32Array(compiled.layout.size);
    compiled.read(start);
    const { spec } = options.model;
    if (pulledOf(options) !== undefined) model.validation?.startWith(start, pinsPulled(options));
    else if (startsAtRandom(spec.architecture) && !hasCommonRounds(spec)) model.validation?.passOver(start);

    const context: FeatureContext = { model, given, prepared, start };
    const extensions: Extension[] = [];
    for (const startFeature of features) extensions.push(await startFeature(context as never));
    const engine = engineOf(context, new Core(model, start, extensions), extensions, dispose);
    if (options.resume !== undefined) engine.load(options.resume);
    return engine;
  } catch (error) {
    dispose();
    throw error;
  }
}

/** A new adapter leaves its base as it is, and training may never beat that. */
const startsAtRandom = ({ from, pretrained }: Architecture): boolean => (from ?? pretrained?.lora) === undefined;

function engineOf(
  { model, prepared }: FeatureContext,
  core: Core,
  extensions: readonly Extension[],
  dispose: () => void,
): Engine {
  const coreNames = Object.keys(coreOperations) as (keyof typeof coreOperations)[];
  // The list has checked that each feature handles its operations.
  const handlers: Handlers<Operations> = Object.assign(
    Object.fromEntries(coreNames.map((name) => [name, core[name].bind(core)])),
    ...extensions.map((extension) => extension.handlers?.(core)),
  );
  const engine: Engine = {
    ...handlers,
    backend: prepared.backend,
    maxMessageBytes: core.participant.maxMessageBytes,
    input: publicInputOf(model),
    inputWithNotes: model.rows.input,
    misfits: ownMisfitsOf(
      prepared.options,
      prepared.tables,
      prepared.compiled.task.output.scaling?.nonNegative === true,
    ),
    split: prepared.split.summary,
    audit: undefined,
    maxStateBytes: 0,
    runtime: model.compiled.runtime,
    get age() {
      return core.age;
    },
    dispose,
  };
  return Object.assign(engine, ...extensions.map(({ facts }) => facts));
}

function publicInputOf({ rows, init }: BuiltInModel): ModelInput {
  const { notes, ownNotes, ...input } = rows.input;
  return notes === undefined || hasOwnProbe(init.spec.data) ? input : { ...input, notes };
}

function disposerOf({ compiled, copy, tables }: Prepared): () => void {
  return () => {
    compiled.dispose();
    copy?.dispose();
    closeTables(tables);
  };
}
