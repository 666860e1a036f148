import { setImmediate as nextTurn } from 'node:timers/promises';
import { timeShare } from '../scheduler/time-share.ts';
import { EncoderQueue } from './encoder-queue.ts';
import { GenerationQueue } from './generation-queue.ts';
import { LoadedBases, type LoadedBasesOptions } from './loaded-bases.ts';
import type { Runner } from './runner.ts';

export interface LocalRunnerOptions extends LoadedBasesOptions {
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

/** Loads bases, and computes them on this thread. @param onBatch gets the number of inputs that an encoder has computed together */
export function localRunner(options: LocalRunnerOptions, onBatch: (inputs: number) => void): Runner {
  const bases = new LoadedBases(options);
  const encoders = new EncoderQueue(onBatch);
  const generations = new GenerationQueue(() => bases.cacheBytes);
  // Between two steps the thread reads its messages: new requests join, and cancelled ones leave.
  const run = timeShare(encoders, generations, options.now, nextTurn);
  const computed = <T>(queued: Promise<T>): Promise<T> => {
    void run();
    return queued;
  };
  return {
    using: (use, work) =>
      bases.using(use, (base) =>
        base.kind === 'encoder'
          ? work({ ...base, encode: (job) => computed(encoders.add(base, job)) })
          : work({ ...base, generate: (job) => computed(generations.add(base, job)) }),
      ),
    keepOnly: (uses) => bases.keepOnly(uses),
  };
}
