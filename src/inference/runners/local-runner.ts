import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Notice } from '../pretrained/protocol.ts';
import { timeShare } from '../scheduler/time-share.ts';
import { EncoderQueue } from './encoder-queue.ts';
import { GenerationQueue } from './generation-queue.ts';
import { LoadedBases, type LoadedBasesOptions } from './loaded-bases.ts';
import type { Runner } from './runner.ts';
import { adapterFitter } from './shared-base.ts';

export interface LocalRunnerOptions extends LoadedBasesOptions {
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

/** Loads bases, and computes them on this thread. */
export function localRunner(options: LocalRunnerOptions, send: (notice: Notice) => void): Runner {
  // Prefixes give way to a new base, and must not outlive their own.
  const bases: LoadedBases = new LoadedBases(options, () => generations.prefixes.clear());
  const encoders = new EncoderQueue((inputs) => send({ kind: 'batch', inputs }));
  const generations: GenerationQueue = new GenerationQueue({
    cacheBytes: (allocated) => bases.cacheBytes(allocated),
    now: options.now,
    wake: () => void run(),
    onState: (state) => send({ kind: 'queue', state }),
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
