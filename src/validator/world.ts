import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../base/index.ts';
import { type Disk, realDisk } from '../disk/index.ts';
import {
  createLearner,
  type Learner,
  type LearnerInit,
  ModelCache,
  type ModelCacheOptions,
} from '../learning/index.ts';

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
  /** Starts the training thread of a model. */
  readonly createLearner: (init: LearnerInit) => Learner;
  /** Makes the cache whose thread predicts with models that are not pretrained. */
  readonly createModelCache: (options: ModelCacheOptions) => Pick<ModelCache, 'load' | 'stopIfIdle' | 'close'>;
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
};
