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

  /**
   * Holds back the updates of a learner that are beyond the limit, and the messages that follow them. Other calls are passed on at once,
   * so that those of one round still reach the thread together.
   */
  watch(learner: Pick<Learner, 'update' | 'message'>): void {
    const [update, message] = [learner.update.bind(learner), learner.message.bind(learner)];
    let held: Promise<void> | undefined;
    learner.update = async (leased) => {
      const isHeld = this.#updates >= this.#limit;
      held = isHeld ? this.#raised.promise : undefined;
      if (isHeld) this.#onPaused();
      const result = await (held?.then(() => update(leased)) ?? update(leased));
      this.#updates++;
      return result;
    };
    learner.message = (way) => held?.then(() => message(way)) ?? message(way);
  }
}
