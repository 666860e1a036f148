import { setImmediate as nextTurn } from 'node:timers/promises';
import { timeShare } from '../scheduler/time-share.ts';
import type { QueueState } from '../types.ts';
import { EncoderQueue } from './encoder-queue.ts';
import { GenerationQueue } from './generation-queue.ts';
import { LoadedBases, type LoadedBasesOptions } from './loaded-bases.ts';
import type { Runner } from './runner.ts';
import { adapterFitter } from './shared-base.ts';

export interface LocalRunnerOptions extends LoadedBasesOptions {
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

/** Loads bases, and computes them on this thread. @param onBatch gets the number of inputs that an encoder has computed together */
export function localRunner(
  options: LocalRunnerOptions,
  onBatch: (inputs: number) => void,
  onState: (state: QueueState) => void,
): Runner {
  // Prefixes give way to a new base, and must not outlive their own.
  const bases: LoadedBases = new LoadedBases(options, () => generations.prefixes.clear());
  const encoders = new EncoderQueue(onBatch);
  const generations: GenerationQueue = new GenerationQueue({
    cacheBytes: (allocated) => bases.cacheBytes(allocated),
    now: options.now,
    wake: () => void run(),
    onState,
  });
  // Between two steps the thread reads its messages: new requests join, and cancelled ones leave.
  const run = timeShare(encoders, generations, options.now, nextTurn);
  const computed = <T>(queued: Promise<T>): Promise<T> => {
    void run();
    return queued;
  };
  const fitted = adapterFitter();
  return {
    using: (use, work) =>
      bases.using(use, (base) =>
        base.kind === 'encoder'
          ? work({ ...base, encode: (job) => computed(encoders.add(base, job)) })
          : work({ ...base, generate: (job) => generations.add(base, { ...job, adapter: fitted(use, job.adapter) }) }),
      ),
    keepOnly: (uses) => bases.keepOnly(uses),
    trim(held) {
      generations.prefixes.expire(held);
      generations.resize();
    },
  };
}
