import type { Logger } from 'pino';
import { REASONS } from '../../../api/index.ts';
import { errorMessage } from '../../../lib/base/index.ts';
import { isVolumeFull } from '../../../lib/disk/index.ts';
import type { CheckpointStore, CheckpointsUnusableError, Learner, Snapshot } from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ValidatorMetrics } from '../../context/metrics.ts';
import type { Problems } from '../../problems.ts';
import { withSnapshot } from './with-snapshot.ts';

export interface CheckpointSaverOptions {
  readonly store: Pick<CheckpointStore, 'save' | 'load'>;
  /** Saves what must be durable before a checkpoint of this age is. */
  readonly before?: (age: number) => Promise<void> | undefined;
  /** Saves what may be durable only once the checkpoint is. */
  readonly after?: () => Promise<void> | undefined;
  readonly metrics: ValidatorMetrics;
  readonly problems: Problems;
  readonly log: Logger;
}

/** Saves and loads the checkpoints of one model. A disk that fails does not end learning: it is reported as a problem. */
export class CheckpointSaver {
  readonly #model: TrainingModel;
  readonly #options: CheckpointSaverOptions;
  /** The key of its problem. */
  readonly #problemKey: string;
  /** Saves that failed in a row. */
  #failed = 0;
  #savedChanges: number | object | undefined;
  #savedAge = 0;

  constructor(model: TrainingModel, options: CheckpointSaverOptions) {
    this.#model = model;
    this.#options = options;
    this.#problemKey = `checkpoint/${model.uid}`;
  }

  /** The newest checkpoint. @throws CheckpointsUnusableError if there are some and none can be used */
  load(): Promise<Snapshot | undefined> {
    return this.#options.store.load();
  }

  /** Reports that no checkpoint could be used, until one is saved. */
  reportUnusable(error: CheckpointsUnusableError): void {
    const { log, problems } = this.#options;
    log.error({ err: error }, 'no checkpoint can be used; starting from the certified version or from neighbours');
    const message = `${error.message} Model ${this.#model.name} starts from the certified version or from its neighbours.`;
    problems.set(this.#problemKey, { reason: REASONS.CheckpointUnusable, message });
  }

  /** Returns whether the checkpoint was saved. Rejects only when the learner has stopped. */
  save(learner: Learner): Promise<boolean> {
    return withSnapshot(learner, (snapshot) => this.#save(snapshot));
  }

  /**
   * Like `save`, but does not write the same weights again.
   * @param changes has a new value whenever the weights of snapshots have changed, in any learner; undefined if that is not known
   */
  async saveIfChanged(learner: Learner, changes: number | object | undefined): Promise<boolean> {
    if (changes === undefined || changes !== this.#savedChanges || this.#failed > 0) {
      const isSaved = await this.save(learner);
      if (isSaved) this.#savedChanges = changes;
      return isSaved;
    }
    try {
      await this.#options.before?.(this.#savedAge);
      await this.#options.after?.();
      return true;
    } catch {
      // A whole save tries it again, and reports why it fails.
      this.#savedChanges = undefined;
      return false;
    }
  }

  async #save(snapshot: Snapshot): Promise<boolean> {
    const { store, before, after, metrics } = this.#options;
    let saved = false;
    try {
      await before?.(snapshot.age);
      await store.save(snapshot);
      await after?.();
      saved = true;
      this.#savedAge = snapshot.age;
      this.#reportSuccess(snapshot.age);
    } catch (error) {
      this.#reportFailure(snapshot.age, error);
    }
    metrics.checkpoints.inc({ model: this.#model.name, outcome: saved ? 'saved' : 'failed' });
    return saved;
  }

  /** To be called when the model is no longer trained here. */
  clearProblem(): void {
    this.#options.problems.clear(this.#problemKey);
  }

  #reportSuccess(age: number): void {
    if (this.#failed > 0) this.#options.log.info({ age, failed: this.#failed }, 'checkpoints can be saved again');
    this.#failed = 0;
    this.clearProblem();
  }

  #reportFailure(age: number, error: unknown): void {
    const { log, problems } = this.#options;
    if (this.#failed === 0) log.error({ age, err: error }, 'could not save a checkpoint; learning goes on');
    this.#failed += 1;
    const why = errorMessage(error);
    const isFull = isVolumeFull(error);
    problems.set(this.#problemKey, {
      reason: isFull ? REASONS.VolumeFull : REASONS.CheckpointFailed,
      message: isFull ? why : `The checkpoint of model ${this.#model.name} cannot be written: ${why}`,
    });
  }
}
