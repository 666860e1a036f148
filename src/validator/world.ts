import { randomBytes } from 'node:crypto';
import { totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../lib/base/index.ts';
import { type Disk, realDisk } from '../lib/disk/index.ts';
import { ModelCache, type ModelCacheOptions, StageThread, type StageThreadOptions } from '../ml/inference/index.ts';
import { createLearner, type Learner, type LearnerInit, TrainingThreads } from '../ml/learning/index.ts';
import { readCpuLimit } from './cpu-limit.ts';

/** Time, randomness, disk and threads of a validator; tests pass in their own. */
export interface World {
  /** Unix milliseconds. */
  readonly now: () => number;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  /** Resolves after the given time, rejects when aborted. */
  readonly sleep: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  readonly random: Random;
  /** Cryptographically random bytes. */
  readonly nonce: (bytes: number) => Uint8Array;
  /** File system of the chunk store. */
  readonly disk: Disk;
  /** Starts to train a model in a thread. */
  readonly createLearner: (init: LearnerInit) => Learner;
  /** Makes the cache whose thread predicts with models that are not pretrained. */
  readonly createModelCache: (
    options: ModelCacheOptions,
  ) => Pick<ModelCache, 'load' | 'warmUp' | 'stopIfIdle' | 'close'>;
  /** Starts the thread that computes the stages of pipelines. */
  readonly startStageThread: (options: StageThreadOptions) => Pick<StageThread, 'run' | 'close' | 'isStopped'>;
  /** Bytes: the limit of the container, or else the size of the machine's memory. */
  readonly memoryLimit: number;
  /** Cores: the limit of the container, or else infinite. */
  readonly cpuLimit: () => number;
  /** CPU time of all threads so far, in milliseconds. */
  readonly cpuMs: () => number;
}

export const realWorld: World = {
  now: Date.now,
  monotonic: () => performance.now(),
  sleep: (milliseconds, signal) => sleep(milliseconds, undefined, { signal }),
  random: Math.random,
  nonce: randomBytes,
  disk: realDisk,
  createLearner,
  createModelCache: (options) => new ModelCache(options),
  startStageThread: (options) => new StageThread(options),
  memoryLimit: Math.min(process.constrainedMemory() || totalmem(), totalmem()),
  cpuLimit: readCpuLimit,
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  },
};

/** The world of one validator, whose small models share threads. */
export function worldWith(changes?: Partial<World>): World {
  const threads = new TrainingThreads();
  return { ...realWorld, createLearner: (init) => createLearner(init, threads), ...changes };
}
