import type { Learner } from '../../../src/learning/index.ts';
import type { Count } from './messages.ts';

/** Counts the updates of a validator, and pauses training after an exact number of them while the rest of the process continues. */
export class Gate {
  readonly #now: () => number;
  readonly #onHeld: (count: Count) => void;
  #limit = 0;
  #count: Count = { updates: 0, at: 0 };
  #opened = Promise.withResolvers<void>();

  /**
   * @param now returns the time of an update
   * @param onHeld called when training pauses until `open` is called
   */
  constructor(now: () => number, onHeld: (count: Count) => void) {
    this.#now = now;
    this.#onHeld = onHeld;
  }

  /** Number of updates, and the time of the last one. */
  get count(): Count {
    return this.#count;
  }

  /** Continues training until this total number of updates. */
  open(limit: number): void {
    this.#limit = limit;
    this.#opened.resolve();
    this.#opened = Promise.withResolvers();
  }

  /** Holds back the updates of a learner that are beyond the limit, and the messages that follow them. */
  watch(learner: Pick<Learner, 'update' | 'message'>): void {
    const [update, message] = [learner.update.bind(learner), learner.message.bind(learner)];
    let allowed = Promise.resolve();
    learner.update = async () => {
      if (this.#count.updates >= this.#limit) {
        allowed = this.#opened.promise;
        this.#onHeld(this.#count);
      }
      const result = await allowed.then(update);
      this.#count = { updates: this.#count.updates + 1, at: this.#now() };
      return result;
    };
    learner.message = (way) => allowed.then(() => message(way));
  }
}
