import { TrainingDivergedError } from '../errors.ts';
import { type Examined, judge, judgeEvidence, MAX_MAGNITUDE, type Replayed } from '../rounds/replay.ts';
import { invalid, readTaskSetup, type Setup } from '../rounds/setup.ts';
import {
  maxStartBytesOf,
  readBatches,
  readResult,
  readStart,
  type TaskBatches,
  writeResult,
} from '../rounds/task-format.ts';
import { batchesOf } from '../rounds/task-rows.ts';
import type { Replay, WorkerTask } from '../rounds/types.ts';
import type { TrainingBackend } from '../types.ts';
import { convertAdamState, withMatchingPowers } from './adam-state.ts';
import { loadTaskModel, type TaskModel } from './task-model.ts';
import type { TaskRunnerOptions } from './task-thread.ts';

/** Computes and replays tasks on this thread. All input is untrusted, and no task depends on an earlier one. See TaskThread. */
export class TaskRunner {
  readonly backend: TrainingBackend;
  readonly maxStartBytes: number;
  readonly #setup: Setup;
  readonly #model: TaskModel;
  readonly #stateBytes: number;
  readonly #onBatch: TaskRunnerOptions['onBatch'];

  private constructor(setup: Setup, model: TaskModel, { onBatch }: TaskRunnerOptions) {
    this.backend = model.backend;
    this.maxStartBytes = maxStartBytesOf(setup.weights);
    this.#setup = setup;
    this.#model = model;
    this.#stateBytes = model.compiled.state().length;
    this.#onBatch = onBatch;
  }

  /** @throws BackendUnavailableError, ModelError, PretrainedError */
  static async create(options: TaskRunnerOptions): Promise<TaskRunner> {
    const setup = readTaskSetup(options.setup);
    const model = await loadTaskModel(setup, options);
    const { size } = model.compiled.layout;
    if (size === setup.weights) return new TaskRunner(setup, model, options);
    model.compiled.dispose();
    throw invalid('setup', `it states ${setup.weights} weights, but its model has ${size}`);
  }

  /** @throws ModelError, TrainingDivergedError */
  compute(task: WorkerTask): Uint8Array {
    const { weights, changeFrom } = this.#read(task);
    const change = changeFrom(weights);
    const result = change && writeResult(change);
    // Rounding can overflow, and a signed result that is not finite is evidence against its worker.
    if (result !== undefined && typeof readResult(result, weights.length) !== 'string') return result;
    throw new TrainingDivergedError(
      `A task of model ${this.#setup.name} has diverged. If that recurs, its owner should lower the learning rate.`,
    );
  }

  replay(task: WorkerTask, result: Uint8Array): Replay {
    const claimed = readResult(result, this.#setup.weights);
    return typeof claimed === 'string' ? { verdict: 'forged', distance: Number.NaN } : judge(claimed, this.#read(task));
  }

  /** @throws ModelError */
  examine(task: WorkerTask, result: Uint8Array, seed: number): Replay {
    const claimed = readResult(result, this.#setup.weights);
    return judgeEvidence(typeof claimed === 'string' ? undefined : claimed, this.#read(task), seed);
  }

  close(): void {
    this.#model.compiled.dispose();
  }

  #read(task: WorkerTask): Examined {
    const { compiled, follow, hasPowers } = this.#model;
    const { spec, columns, classes, weights: size } = this.#setup;
    const start = readStart(task.start, size);
    const batches = this.#checked(readBatches(task.batches));
    const state = convertAdamState(start.optimizer, this.#stateBytes);
    const optimizer = hasPowers ? withMatchingPowers(state) : state;
    const changeFrom: Replayed['changeFrom'] = (weights, shake) => {
      if (!compiled.restore(optimizer)) throw invalid('task', 'the optimizer cannot have this state');
      compiled.write(weights);
      compiled.reseed(batches.seed);
      follow?.(start);
      let { age } = start;
      const rows = shake && spec.task === 'regression' ? { ...batches, labels: batches.labels.map(shake) } : batches;
      for (const { features, labels } of batchesOf(rows, columns, classes > 0)) {
        const loss = compiled.step(features, labels, ++age);
        // Under noise, a gradient whose norm overflows shows in the loss.
        if (!Number.isFinite(loss) || (shake && loss > MAX_MAGNITUDE)) return undefined;
        this.#onBatch?.();
      }
      const change = new Float32Array(size);
      if (!compiled.read(change)) return undefined;
      for (let i = 0; i < size; i++) change[i] = (change[i] as number) - (weights[i] as number);
      return change;
    };
    const isQuantized = spec.architecture.pretrained?.lora?.quantizedBase;
    const isSgd = spec.architecture.pretrained === undefined && spec.learning.optimizer.name === 'sgd';
    const velocities = isSgd
      ? new Float32Array(new Uint8Array(state).buffer, 0, state.length >> 2)
      : new Float32Array();
    // Without an optimizer's state, SIMD adds the gradient of each row to the weights.
    const additions = this.#stateBytes === 0 ? batches.labels.length : batches.steps;
    return { layout: compiled.layout, isQuantized, velocities, additions, weights: start.weights, changeFrom };
  }

  #checked(batches: TaskBatches): TaskBatches {
    const { steps, labels, lengths } = batches;
    const { maxBatchSize, maxRowLength } = this.#model;
    const { classes } = this.#setup;
    if (labels.length > steps * maxBatchSize) throw invalid('task', `a batch has more than ${maxBatchSize} rows`);
    if (lengths.some((length) => length > maxRowLength))
      throw invalid('task', `a row has more than ${maxRowLength} numbers`);
    if (classes > 0 && !labels.every((label) => Number.isInteger(label) && label >= 0 && label < classes))
      throw invalid('task', `a label is not one of the ${classes} classes`);
    return batches;
  }
}
