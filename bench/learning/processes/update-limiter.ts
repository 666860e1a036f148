import type { Learner } from '../../../src/ml/learning/index.ts';

/** Pauses the training of a validator after an exact number of updates, while the rest of the process continues. */
export class UpdateLimiter {
  readonly #onPaused: () => void;
  #limit = 0;
  #updates = 0;
  #raised = Promise.withResolvers<void>();

  /** @param onPaused called when training pauses until `allow` is called */
  constructor(onPaused: () => void) {
    this.#onPaused = onPaused;
  }

  /** Continues training until this total number of updates. */
  allow(limit: number): void {
    this.#limit = limit;
    this.#raised.resolve();
    this.#raised = Promise.withResolvers();
  }

  /** Holds back the updates of a learner that are beyond the limit, and the messages that follow them. */
  watch(learner: Pick<Learner, 'update' | 'message'>): void {
    const [update, message] = [learner.update.bind(learner), learner.message.bind(learner)];
    let allowed = Promise.resolve();
    learner.update = async () => {
      if (this.#updates >= this.#limit) {
        allowed = this.#raised.promise;
        this.#onPaused();
      }
      const result = await allowed.then(() => update());
      this.#updates++;
      return result;
    };
    learner.message = (way) => allowed.then(() => message(way));
  }
}
