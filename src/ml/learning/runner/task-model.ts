/** Builds the model of a setup, after checking its size. */
import { loraSettingsOf } from '../../../api/index.ts';
import { seeded } from '../../../lib/base/index.ts';
import { ModelError } from '../../data/index.ts';
import {
  type AdapterNetwork,
  decoderNetwork,
  encoderNetwork,
  loadAdapterSession,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../pretrained/index.ts';
import { graphFor } from '../model/graph.ts';
import { sizeOf } from '../model/job-size.ts';
import { layoutOf } from '../model/weight-layout.ts';
import { invalid, type Setup } from '../rounds/setup.ts';
import type { TaskStart } from '../rounds/task-format.ts';
import { MAX_TASK_SHARE } from '../rounds/types.ts';
import { type Compiled, CompiledModel } from '../runtime/compiled-model.ts';
import { chooseExecutor, loadOptionsOf } from '../runtime/executor.ts';
import { loadBackend } from '../runtime/tensorflow/backend.ts';
import { buildModel } from '../runtime/tensorflow/build-model.ts';
import { tensorFlowRuntime } from '../runtime/tensorflow/tensorflow-trainer.ts';
import type { Task } from '../task/task.ts';
import { taskOf } from '../task/tasks.ts';
import { encoderHeadOf, labelledInputOf } from '../thread/lora/encoder-rows.ts';
import { LoraModel } from '../thread/lora/lora-model.ts';
import { scheduleOf } from '../thread/lora/schedule.ts';
import { readTokens } from '../thread/lora/token-rows.ts';
import type { TrainingBackend } from '../types.ts';
import type { TaskRunnerOptions } from './task-thread.ts';

/** Weights, gradients and two moments, in the runtime and in the task; an activation and its gradient. */
const BYTES = { weight: 40, value: 8 } as const;

export interface TaskModel {
  readonly compiled: Compiled;
  readonly backend: TrainingBackend;
  readonly maxBatchSize: number;
  /** The longest row that its memory was planned for. */
  readonly maxRowLength: number;
  /** Whether its optimizer is the Adam of TensorFlow.js. */
  readonly hasPowers?: boolean;
  /** Present if the learning rate depends on the fleet. */
  follow?(start: TaskStart): void;
}

/** @throws BackendUnavailableError, ModelError, PretrainedError */
export async function loadTaskModel(setup: Setup, options: TaskRunnerOptions): Promise<TaskModel> {
  const { architecture, learning } = setup.spec;
  const task = taskOf({ ...setup, ...setup.spec });
  if (architecture.pretrained !== undefined) return loadAdapter(setup, task, options);
  const batchSize = MAX_TASK_SHARE * learning.batchSize;
  const { weights, batchValues } = sizeOf(graphFor(architecture, setup, task.output).layers, batchSize);
  checkSize(weights, batchValues + batchSize * setup.columns, options);
  const backend = await loadBackend(options.backend, options.log);
  const model = await buildModel(backend, architecture, setup, task, 0);
  const spec = { architecture, learning: { ...learning, batchSize } };
  const compiled = new CompiledModel(backend, model, spec, setup.columns, task);
  const hasPowers = learning.optimizer.name === 'adam' && compiled.runtime === tensorFlowRuntime.name;
  return { compiled, hasPowers, backend: backend.name, maxBatchSize: batchSize, maxRowLength: setup.columns };
}

async function loadAdapter(setup: Setup, task: Task, options: TaskRunnerOptions): Promise<TaskModel> {
  const { spec, columns, adapter } = setup;
  const { lora, quantize } = spec.architecture.pretrained ?? {};
  const { base, backend, log, memoryLimit, threads } = options;
  if (lora === undefined || adapter === undefined || base === undefined)
    throw invalid('setup', 'a pretrained model needs a base and the settings of LoRA');
  // See LoraModel.withoutMomentum.
  const settings = { ...loraSettingsOf(spec), momentum: 0 };
  const schedule = scheduleOf(spec.learning, settings, adapter.rows);
  const maxBatchSize = MAX_TASK_SHARE * settings.batchSize;
  const assemble = async <Example>(
    network: AdapterNetwork<Example>,
    isText: boolean,
    exampleOf: (row: Float32Array, label: number) => Example,
  ): Promise<TaskModel> => {
    checkSize(layoutOf(network.parameters).size, maxBatchSize * columns, options);
    const { executor } = await chooseExecutor(backend, () => loadBackend(backend, log), log, undefined, threads);
    const load = { ...loadOptionsOf(executor, base, quantize), ...(memoryLimit !== undefined && { memoryLimit }) };
    const compiled = new LoraModel({
      ...{ network, task, columns, exampleOf, settings, runtime: executor.name, random: seeded(1) },
      session: await loadAdapterSession(network, adapter.longest, load, options.onBatch),
      decaySteps: spec.learning.optimizer.decaySteps,
      rateFactor: schedule.factor,
    });
    return {
      ...{ compiled, maxBatchSize, backend: executor.name as TrainingBackend },
      // The last token of a decoder's row is only a label.
      maxRowLength: isText ? Math.min(columns, adapter.longest + 1) : columns,
      follow({ validators, past }) {
        schedule.follow(past);
        compiled.validators = validators;
      },
    };
  };
  const checkpoint = await openCheckpoint(base.folder);
  if (spec.task === 'generation')
    return assemble(decoderNetwork(await openDecoder(checkpoint), lora), true, readTokens);
  const model = await openEncoder(checkpoint);
  const isText = model.modality === 'text';
  const network = encoderNetwork(model, lora, encoderHeadOf(spec.task, setup.classes));
  return assemble(network, isText, (row, label) => labelledInputOf(isText, row, label, task));
}

function checkSize(weights: number, values: number, { maxWeights, memoryLimit }: TaskRunnerOptions): void {
  if (maxWeights !== undefined && weights > maxWeights)
    throw new ModelError(`The model has ${weights} weights, but this worker trains at most ${maxWeights}.`);
  const bytes = BYTES.weight * weights + BYTES.value * values;
  if (memoryLimit !== undefined && bytes > memoryLimit)
    throw new ModelError(
      `The model needs ${Math.ceil(bytes / 2 ** 20)} MiB, which is above the limit. Raise --memory.`,
    );
}
