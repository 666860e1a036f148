interface Queue {
  readonly hasWork: boolean;
  /** Never fails. */
  step(): void | Promise<void>;
}

/**
 * Gives two queues equal shares of the time, and awaits `pause` before each step.
 * @returns a function that runs them until neither has work, unless they are running already
 */
export function timeShare(a: Queue, b: Queue, now: () => number, pause: () => Promise<void>): () => Promise<void> {
  let isRunning = false;
  return async () => {
    if (isRunning) return;
    isRunning = true;
    /** Time that `a` has had more than `b`, while both had work. */
    let lead = 0;
    for (await pause(); a.hasWork || b.hasWork; await pause()) {
      const isContested = a.hasWork && b.hasWork;
      const isFirst = isContested ? lead <= 0 : a.hasWork;
      const start = now();
      await (isFirst ? a : b).step();
      if (isContested) lead += (isFirst ? 1 : -1) * (now() - start);
    }
    isRunning = false;
  };
}
