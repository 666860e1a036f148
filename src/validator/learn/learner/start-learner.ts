import type { Logger } from 'pino';
import { hasOwnProbe } from '../../../api/index.ts';
import { type DataFile, ModelError, type OnDataProgress, OWN_DATA } from '../../../ml/data/index.ts';
import {
  type BackendName,
  type BaseModel,
  CheckpointsUnusableError,
  type EmbeddingKeeper,
  type Learner,
  type LearnerInit,
  type Snapshot,
  type TrainingSlot,
} from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';

/** The data files of a model, as stored. */
export interface LoadedData {
  /** The shared file, for training and testing; for `partition: own` for testing only. With `data.probe: own`, the validator's own. */
  readonly data: DataFile;
  /** Digest of the shared file, if it can change. */
  readonly digest?: string | undefined;
  readonly ownData?: DataFile | undefined;
  readonly ownReading?: LearnerInit['ownReading'];
  readonly start?: LearnerInit['start'];
  readonly codeStart?: LearnerInit['codeStart'];
  readonly base?: BaseModel | undefined;
  readonly embeddings?: EmbeddingKeeper | undefined;
  /** Closes the files, once the learner has read them. */
  release?(): Promise<void>;
}

/** Where the first weights of the present learner came from. */
export interface Origin {
  readonly from: 'scratch' | 'checkpoint' | 'certified';
  readonly age: number;
}

export interface StartLearnerOptions {
  readonly createLearner: (init: LearnerInit) => Learner;
  /** Loads the last checkpoint. Rejects with CheckpointsUnusableError if there are some and none can be used. */
  readonly resume: () => Promise<Snapshot | undefined>;
  /** Called if no checkpoint could be used. */
  readonly onUnusable: (error: CheckpointsUnusableError) => void;
  readonly backend?: BackendName | undefined;
  /** Folder for tables that are too large for memory. */
  readonly scratch?: string | undefined;
  /** Called while the data are read. */
  readonly onProgress?: OnDataProgress | undefined;
  readonly log: Logger;
}

/**
 * Starts a learner and waits until it is ready; returns it with the age of its checkpoint. A checkpoint that cannot be used, or
 * does not fit the model as its spec is now, is not used.
 * @throws DataError, ModelError when the spec cannot be run, LearnerStoppedError when aborted
 */
export async function startLearner(
  model: TrainingModel,
  slot: TrainingSlot,
  loaded: LoadedData,
  options: StartLearnerOptions,
  signal: AbortSignal,
): Promise<{ readonly learner: Learner; readonly resumed: number | undefined; readonly isDiscarded?: true }> {
  const { backend, log } = options;
  const init: LearnerInit = {
    model,
    partition: slot,
    data: loaded.data,
    dataName: hasOwnProbe(model.spec.data) ? OWN_DATA : undefined,
    ownData: loaded.ownData,
    ownReading: loaded.ownReading,
    start: loaded.start,
    codeStart: loaded.codeStart,
    base: loaded.base,
    embeddings: loaded.embeddings,
    scratch: options.scratch,
    onProgress: options.onProgress,
    backend,
    log: (level, message, fields) => log[level](fields ?? {}, message),
  };
  const resume = await options.resume().catch((error: unknown) => {
    if (!(error instanceof CheckpointsUnusableError)) throw error;
    options.onUnusable(error);
    return undefined;
  });
  const isUntrained = resume === undefined && model.certified === undefined;
  try {
    return { learner: await ready({ ...init, resume, isUntrained }, options, signal), resumed: resume?.age };
  } catch (error) {
    if (resume === undefined || signal.aborted || !(error instanceof ModelError)) throw error;
    // Either the checkpoint has another architecture, or the spec cannot be run at all; then this throws again.
    const learner = await ready(init, options, signal);
    log.warn({ age: resume.age, why: error.message }, 'the checkpoint does not fit the changed spec and is not used');
    return { learner, resumed: undefined, isDiscarded: true };
  }
}

async function ready(init: LearnerInit, { createLearner }: StartLearnerOptions, signal: AbortSignal): Promise<Learner> {
  signal.throwIfAborted();
  const learner = createLearner(init);
  const close = () => void learner.close(); // stopping does not wait until a large table is read
  signal.addEventListener('abort', close, { once: true });
  try {
    await learner.ready();
    return learner;
  } catch (error) {
    await learner.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', close);
  }
}

/** Loads the certified version into the learner if there is one that fits, and says what the learner starts from. */
export async function chooseStart(
  learner: Learner,
  resumed: number | undefined,
  certified: Snapshot | undefined,
  log: Logger,
): Promise<Origin> {
  const own = { from: resumed === undefined ? 'scratch' : 'checkpoint', age: resumed ?? 0 } as const;
  if (certified === undefined) return own;
  const { age } = certified;
  try {
    await learner.load(certified);
    log.info({ age }, 'starts from the certified version');
    return { from: 'certified', age };
  } catch (error) {
    if (!(error instanceof ModelError)) throw error;
    // Certified ages only grow: with a lower age, the new weights could not be certified for a long time.
    await learner.load({ ...(await learner.snapshot()), age });
    log.warn(
      { age, why: error.message },
      'the certified version does not fit the changed spec and is not used; keeping the local weights at the certified age',
    );
    return { ...own, age };
  }
}
