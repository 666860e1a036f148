import { loraSettingsOf } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { usedBytes } from '../../lib/threads/index.ts';
import {
  type BaseModel,
  type Learner,
  MAX_BATCHES_BYTES,
  startTaskThread,
  type TaskThread,
} from '../../ml/learning/index.ts';
import { memoryFor } from '../../ml/pretrained/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { MAX_WORK_BYTES, setupDigest } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Bases, SharedBase } from '../pretrained/bases.ts';
import type { Prepared } from './training.ts';

export const sharedBaseOf = (bases: Bases, uid: string): SharedBase | undefined =>
  bases.list().find(({ models }) => models.some((model) => model.uid === uid));

/** Gets the setup of a learner's tasks, and loads it for replays. @throws why workers cannot train the model */
export async function prepareLearner(
  context: Pick<ValidatorContext, 'options' | 'world' | 'log' | 'backend'>,
  { model, learner, bases }: { readonly model: CharterModel; readonly learner: Learner; readonly bases: Bases },
  signal: AbortSignal,
): Promise<Prepared> {
  const { spec } = model;
  const { bytes, needsBase, resultBytes } = await learner.taskSetup();
  const base = needsBase ? await bases.ready(model, signal) : undefined;
  const pin = sharedBaseOf(bases, model.uid)?.pin;
  const replayer = await startReplayer(context, { model, bytes, base }, signal);
  if (replayer.maxStartBytes + MAX_BATCHES_BYTES > MAX_WORK_BYTES) {
    await replayer.close();
    throw new Error('The model has too many trained weights for a task. Make it smaller, or remove learning.workers.');
  }
  const { release } = context.options;
  const parts = {
    bytes,
    ...(base && pin && { base: { cid: base.cid, pin } }),
    ...(release !== undefined && { release }),
  };
  const message = { kind: 'setup', digest: setupDigest(parts), ...parts } as const;
  const { localSteps, batchSize } =
    spec.architecture.pretrained?.lora === undefined ? spec.learning : loraSettingsOf(spec);
  return { learner, replayer, setup: { message, resultBytes }, stepsPerUpdate: localSteps, batchSize };
}

/** When thrown, another copy of the model does not fit beside what the process holds now. */
export class NoMemoryError extends Error {
  override readonly name = 'NoMemoryError';
}

/** Loads a setup in a thread. @throws NoMemoryError, or why it cannot be loaded */
export function startReplayer(
  { backend, world, log }: Pick<ValidatorContext, 'world' | 'log' | 'backend'>,
  {
    model,
    bytes,
    base,
  }: { readonly model: CharterModel; readonly bytes: Uint8Array; readonly base: BaseModel | undefined },
  signal: AbortSignal,
): Promise<TaskThread> {
  const freeBytes = Math.max(0, world.memoryLimit - usedBytes());
  return startTaskThread(
    {
      setup: bytes,
      base,
      backend,
      // Loading a base counts the memory of the process, which is in use already.
      memoryLimit: freeBytes + (base ? memoryFor(0) : 0),
      log: (level, message, fields) => log[level]({ ...fields, model: model.name }, message),
    },
    signal,
  ).catch((cause: unknown) => {
    // Its own message takes the free memory for the limit, or is meant for a lender.
    if (!errorMessage(cause).includes('memory')) throw cause;
    const free = `${Math.floor(freeBytes / 2 ** 20)}Mi`;
    throw new NoMemoryError(
      `Replays need a second copy of the model, but only ${free} are free. Raise resources.limits.memory of the validators.`,
      { cause },
    );
  });
}
