/** Clocks are passed in, so that tests can control them. */

export interface Clock {
  /** Wall clock, ms since 1970. It may jump, so it is only used for times that others read (in a Lease or an Event). */
  now(): number;
  /** Monotonic clock in ms, for all deadlines and delays. */
  monotonic(): number;
  /** Calls `run` once after `ms`. @returns a function that cancels it */
  after(ms: number, run: () => void): () => void;
}

const MAX_TIMER = 2 ** 31 - 1;

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  after(ms, run) {
    const timer = setTimeout(run, Math.min(Math.max(0, ms), MAX_TIMER));
    return () => clearTimeout(timer);
  },
};

/** Resolves after `ms`, or rejects with the signal's reason when it is aborted. */
export function sleep(clock: Pick<Clock, 'after'>, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(signal.reason);
      return;
    }
    const onAbort = () => {
      cancel();
      reject(signal.reason);
    };
    const cancel = clock.after(ms, () => {
      signal.removeEventListener('abort', onAbort);
      resolve();
    });
    signal.addEventListener('abort', onAbort, { once: true });
  });
}

/** Like {@link sleep}, but also resolves when the signal is aborted. The caller checks the signal. */
export const pause = (clock: Pick<Clock, 'after'>, ms: number, signal: AbortSignal): Promise<void> =>
  sleep(clock, ms, signal).catch(() => undefined);

/** Resolves when the signal is aborted. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Settles like `work`, or rejects with the signal's reason when it is aborted, even if `work` ignores the signal. */
export function untilAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}

/** A signal that aborts when a parent does, or at a deadline. `done` removes its timer and listeners. */
export interface Deadline {
  readonly signal: AbortSignal;
  abort(reason: unknown): void;
  done(): void;
}

/** Like AbortSignal.any, which would leak memory with long-lived parents: `done` removes the listeners. */
export function deadline(
  clock: Clock,
  parents: readonly (AbortSignal | undefined)[],
  ms?: number,
  reason?: () => Error,
): Deadline {
  const controller = new AbortController();
  const undo: (() => void)[] = [];
  const abort = (why: unknown) => controller.abort(why);
  for (const parent of parents) {
    if (parent === undefined) continue;
    if (parent.aborted) {
      abort(parent.reason);
      continue;
    }
    const onAbort = () => abort(parent.reason);
    parent.addEventListener('abort', onAbort, { once: true });
    undo.push(() => parent.removeEventListener('abort', onAbort));
  }
  if (ms !== undefined) {
    undo.push(clock.after(ms, () => abort(reason?.() ?? new Error(`not done within ${Math.round(ms)} ms`))));
  }
  return {
    signal: controller.signal,
    abort,
    done() {
      for (const step of undo.splice(0)) step();
    },
  };
}
