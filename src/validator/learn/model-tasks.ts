import type { Logger } from 'pino';
import type { TrainingSlot } from '../../ml/learning/index.ts';
import { rollbacksOf, type TrainingModel } from '../../network/membership/index.ts';
import type { ModelTask } from './model-task.ts';

/** The part of a task that is used here. */
type Task = Pick<ModelTask, 'model' | 'follow' | 'start' | 'stop' | 'repartition'> & Partial<Pick<ModelTask, 'last'>>;

/** The models that are trained here. A validator without a trainer has none. */
export type Tasks = Pick<ModelTasks, 'get' | 'list'>;

/** The tasks that a charter asks for. */
export interface WantedTasks<T extends Task = ModelTask> {
  readonly models: readonly TrainingModel[];
  readonly slotOf: (uid: string) => TrainingSlot;
  readonly create: (model: TrainingModel, slot: TrainingSlot) => T;
  /** Whether a model is finished or has no code to run. Its task is listed, but has no learner, which would take memory. Default: none is. */
  readonly isOver?: (uid: string) => boolean;
}

/**
 * Runs a task for each model of the charter. Changes are carried out one after another; where charters arrive faster than
 * tasks stop, only the newest is followed.
 */
export class ModelTasks<T extends Task = ModelTask> {
  readonly #log: Logger;
  readonly #tasks = new Map<string, T>();
  /** Tasks that only stand for their model in reports. */
  readonly #retired = new WeakSet<T>();
  #wanted: WantedTasks<T> | undefined;
  #queue: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(log: Logger) {
    this.#log = log;
  }

  get(uid: string): T | undefined {
    return this.#tasks.get(uid);
  }

  list(): readonly T[] {
    return [...this.#tasks.values()];
  }

  /** Starts, restarts (if the spec of training has changed) and stops tasks until they are those of the charter. */
  follow(wanted: WantedTasks<T>): Promise<void> {
    this.#wanted = wanted;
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
    const { models, slotOf, create, isOver = () => false } = this.#wanted;
    this.#wanted = undefined;
    const wanted = new Map(models.map((model) => [model.uid, model]));
    // A task stays listed until its successor starts, since its last weights answer requests.
    const replaced = new Set<string>();
    for (const [uid, task] of this.#tasks) {
      const model = wanted.get(uid);
      if (model !== undefined && (isOver(uid) || !this.#retired.has(task)) && task.follow(model)) {
        if (isOver(uid)) this.#retired.add(task);
        await (isOver(uid) ? task.stop() : task.repartition(slotOf(uid)));
        continue;
      }
      await task.stop({ keepsWeights: model !== undefined });
      if (model === undefined) this.#tasks.delete(uid);
      else replaced.add(uid);
      this.#log.info(
        { model: task.model.name },
        model === undefined ? 'the model was removed' : 'the spec has changed: restarting the model',
      );
    }
    for (const [uid, model] of wanted) {
      if (this.#stopped || (this.#tasks.has(uid) && !replaced.has(uid))) continue;
      const before = this.#tasks.get(uid);
      const last = rollbacksOf(before?.model) === rollbacksOf(model) ? before?.last : undefined;
      const task = create(model, slotOf(uid));
      this.#tasks.set(uid, task);
      if (isOver(uid)) this.#retired.add(task);
      else task.start(last);
    }
  }
}
