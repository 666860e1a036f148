import { ModelError } from '../../data/index.ts';
import type { Runtime, TrainerOptions } from './runtime.ts';
import { simdRuntime } from './simd-runtime.ts';
import { tensorFlowRuntime } from './tensorflow/tensorflow-trainer.ts';
import type { ClippingTrainer, Trainer } from './trainer.ts';

/** All runtimes, in order of preference. */
const RUNTIMES: readonly Runtime[] = [simdRuntime, tensorFlowRuntime];

/** Creates a trainer in the first runtime that supports the model. @throws ModelError if none does */
export function createTrainer(options: TrainerOptions): {
  readonly runtime: Runtime;
  readonly trainer: Trainer & ClippingTrainer;
} {
  for (const runtime of RUNTIMES) {
    const trainer = runtime.createTrainer(options);
    if (trainer !== undefined) return { runtime, trainer };
  }
  throw new ModelError('No runtime supports this model. Change its architecture.');
}
