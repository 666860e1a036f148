import type { World } from './world.ts';

/** A sleep that an event can end early. An event that comes between two sleeps ends the next one. */
export class Wakeup {
  readonly #sleep: World['sleep'];
  #woken = new AbortController();

  constructor(sleep: World['sleep']) {
    this.#sleep = sleep;
  }

  wake(): void {
    // Without a reason, Node would make an error with a stack trace each time.
    this.#woken.abort('woken');
  }

  /**
   * Never rejects.
   * @param sleep takes the place of the constructor's
   * @returns whether it has ended early
   */
  async sleep(milliseconds: number, signal: AbortSignal, sleep = this.#sleep): Promise<boolean> {
    const wake = (): void => this.wake();
    if (signal.aborted) return true;
    signal.addEventListener('abort', wake);
    await sleep(milliseconds, this.#woken.signal).catch(() => undefined);
    signal.removeEventListener('abort', wake);
    if (!this.#woken.signal.aborted) return false;
    this.#woken = new AbortController();
    return true;
  }
}
