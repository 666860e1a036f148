/** Which models share a training thread. See ADR 53. */

import { type Clock, dropOldest, oneAtATime, systemClock } from '../../../lib/base/index.ts';
import { startWorker, type WorkerHandle } from '../../../lib/threads/index.ts';
import type { DataFile } from '../../data/index.ts';
import type { ModelSize } from '../model/job-size.ts';
import { sha256OfJson } from '../model/spec-digest.ts';
import type { LearnerInit, ModelInit } from '../types.ts';
import { TrainingThread } from './training-thread.ts';

export const HEAP_MB = 256;
const MAX_TENANTS = 32;
const MAX_ISOLATED = 1024;
/** The limits of a small model. `cpuSeconds` is for reading its data, and for what it computes beyond `cores`. */
export const SMALL = { fileBytes: 4 * 2 ** 20, weights: 250_000, batchValues: 1e6, cores: 0.1, cpuSeconds: 2 } as const;

export const isSmall = ({ weights, batchValues }: ModelSize): boolean =>
  weights <= SMALL.weights && batchValues <= SMALL.batchValues;

const startTrainingWorker = (): WorkerHandle =>
  startWorker(new URL('./worker.ts', import.meta.url), { name: 'training', heapMb: HEAP_MB });

/** The training threads of one validator. */
export class TrainingThreads {
  readonly clock: Clock;
  readonly #startWorker: () => WorkerHandle;
  readonly #inTurn = oneAtATime();
  readonly #isolated = new Set<string>();
  /** TensorFlow.js has one backend for a thread. */
  #shared: { readonly backend: LearnerInit['backend']; readonly thread: TrainingThread }[] = [];

  constructor(clock = systemClock, start = startTrainingWorker) {
    this.clock = clock;
    this.#startWorker = start;
  }

  /** What is known before the data are read. The worker checks the rest. */
  mayShare({ model, limits, data, ownData, resume }: LearnerInit): boolean {
    const { architecture, learning } = model.spec;
    // The fault of another model must cost no stake and no privacy budget. `limits` mark the job of a stranger.
    if ((architecture.pretrained ?? learning.audit ?? learning.privacy ?? limits) !== undefined) return false;
    // It would soon be too busy, and have to start again in another thread.
    if (learning.pace === 'adaptive') return false;
    if (this.#isolated.has(keyOf(model)) || bytesOf(data) + bytesOf(ownData) > SMALL.fileBytes) return false;
    return (resume?.tensors ?? []).reduce((sum, tensor) => sum + tensor.data.length, 0) <= SMALL.weights;
  }

  /** Until its spec changes, the model gets a thread of its own. */
  isolate(model: ModelInit): void {
    dropOldest(this.#isolated.add(keyOf(model)), MAX_ISOLATED);
  }

  create(): TrainingThread {
    return new TrainingThread(this.#startWorker(), this.clock);
  }

  /** Starts a model in a thread with room. They start one at a time, since a large one takes a thread in which it is the first. */
  share<T>(
    backend: LearnerInit['backend'],
    signal: AbortSignal,
    start: (thread: TrainingThread) => Promise<T>,
  ): Promise<T> {
    return this.#inTurn(() => {
      signal.throwIfAborted();
      this.#shared = this.#shared.filter(({ thread }) => thread.isOpen);
      const found = this.#shared.find((one) => one.backend === backend && one.thread.size < MAX_TENANTS);
      const thread = found?.thread ?? this.create();
      if (found === undefined) this.#shared.push({ backend, thread });
      return start(thread);
    });
  }
}

/** Counts the CPU time of a model in a leaky bucket. The function returns whether it is too busy to share a thread. */
export function loadMeter(clock: Clock): (cpuSeconds: number) => boolean {
  let emptyAt = Number.NEGATIVE_INFINITY;
  return (cpuSeconds) => {
    const now = clock.monotonic() / 1000;
    emptyAt = Math.max(emptyAt, now) + cpuSeconds / SMALL.cores;
    return (emptyAt - now) * SMALL.cores > SMALL.cpuSeconds;
  };
}

const keyOf = ({ uid, spec }: ModelInit): string => sha256OfJson({ uid, spec });

function bytesOf(file: DataFile = new Uint8Array()): number {
  if ('records' in file) return bytesOf(file.records) + bytesOf(file.labels);
  if ('folder' in file) return Number.POSITIVE_INFINITY;
  return 'size' in file ? file.size : file.byteLength;
}
