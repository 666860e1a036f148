import type { Architecture } from '../../../api/index.ts';
import type { Layout } from '../model/weight-layout.ts';
import type { Task } from '../task/task.ts';
import type { MomentumOptions } from './momentum.ts';
import type { Backend } from './tensorflow/backend.ts';
import type { BuiltModel } from './tensorflow/build-model.ts';
import type { ClippingTrainer, Trainer } from './trainer.ts';

/** A model and its hyperparameters. */
export interface TrainerOptions extends MomentumOptions {
  readonly backend: Backend;
  readonly architecture: Architecture;
  /** The layers with their initial weights. The trainer that is created owns them. */
  readonly model: BuiltModel;
  readonly layout: Layout;
  readonly task: Task;
  /** Number of features in a record. */
  readonly columns: number;
  readonly batchSize: number;
  /** Whether the model is trained with DP-SGD. */
  readonly isPrivate: boolean;
  /** Whether steps and outputs must have the same bits on every processor; see docs/adr/0034. */
  readonly isExact: boolean;
  readonly optimizer: 'sgd' | 'adam';
  /** Each step multiplies kernels and embeddings by 1 - rate * weightDecay. */
  readonly weightDecay: number;
  /** Learning rate of the step that leads to this age. */
  readonly rate: (age: number) => number;
}

/** Computes models. To add a runtime, implement this and list it in runtimes.ts. */
export interface Runtime {
  readonly name: string;
  /** Why it does not compute exactly here even with `isExact`, and what to change; undefined if it does. */
  inexact(backend: Backend): string | undefined;
  /** Returns undefined, and leaves the model as it is, if this runtime does not support it. */
  createTrainer(options: TrainerOptions): (Trainer & ClippingTrainer) | undefined;
}
