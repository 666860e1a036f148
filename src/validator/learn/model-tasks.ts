import type { Logger } from 'pino';
import type { PartitionSlot } from '../../data/index.ts';
import type { TrainingModel } from '../../membership/index.ts';
import type { ModelTask } from './model-task.ts';

/** The part of a task that is used here. */
type Task = Pick<ModelTask, 'model' | 'start' | 'stop' | 'repartition'>;

/**
 * Runs a task for each model of the charter. Changes are carried out one after another; where charters arrive faster than
 * tasks stop, only the newest is followed.
 */
export class ModelTasks<T extends Task = ModelTask> {
  readonly #make: (model: TrainingModel, slot: PartitionSlot) => T;
  readonly #log: Logger;
  readonly #tasks = new Map<string, T>();
  #wanted: { readonly models: readonly TrainingModel[]; readonly slot: PartitionSlot } | undefined;
  #queue: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(make: (model: TrainingModel, slot: PartitionSlot) => T, log: Logger) {
    this.#make = make;
    this.#log = log;
  }

  get(uid: string): T | undefined {
    return this.#tasks.get(uid);
  }

  list(): readonly T[] {
    return [...this.#tasks.values()];
  }

  /** Starts, restarts (if the spec changed) and stops tasks until they are those of the charter. */
  follow(models: readonly TrainingModel[], slot: PartitionSlot): Promise<void> {
    this.#wanted = { models, slot };
    this.#queue = this.#queue
      .then(() => this.#follow())
      .catch((error: unknown) => this.#log.error({ err: error }, 'could not start or stop all models of the charter'));
    return this.#queue;
  }

  /** Stops all tasks and starts no others. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#queue;
    await Promise.all(this.list().map((task) => task.stop()));
  }

  async #follow(): Promise<void> {
    if (this.#wanted === undefined || this.#stopped) return;
    const { models, slot } = this.#wanted;
    this.#wanted = undefined;
    const wanted = new Map(models.map((model) => [model.uid, model]));
    for (const [uid, task] of this.#tasks) {
      const model = wanted.get(uid);
      if (model?.generation === task.model.generation) {
        await task.repartition(slot);
        continue;
      }
      await task.stop();
      this.#tasks.delete(uid);
      this.#log.info(
        { model: task.model.name },
        model === undefined ? 'the model was removed' : 'the spec has changed: restarting the model',
      );
    }
    for (const [uid, model] of wanted) {
      if (this.#stopped || this.#tasks.has(uid)) continue;
      const task = this.#make(model, slot);
      this.#tasks.set(uid, task);
      task.start();
    }
  }
}
