import type { Logger } from 'pino';
import type { TrainingSpec } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { VolumeFullError } from '../../lib/disk/index.ts';
import { ModelError } from '../../ml/data/index.ts';
import { convertWeights, describeModel, descriptionOf, type Learner, type Snapshot } from '../../ml/learning/index.ts';
import { FetchStalledError, type Manifest } from '../../network/chunks/index.ts';

export interface ResumeBestOptions {
  readonly spec: TrainingSpec;
  /** That of the learner, which it keeps: certified ages only grow. */
  readonly age: number;
  /** Of the data that the learner has read. */
  readonly dataSha256: string;
  readonly newest: Manifest | undefined;
  readonly readBest: () => Promise<Pick<Snapshot, 'tensors'> | undefined>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

/**
 * With new data, a Model that stops early goes on from its best version. Its last weights have overfitted for a whole patience, and more
 * training on much the same rows would not undo that. Audited and private training account for each step, so they never go back.
 * @returns whether the learner has these weights now
 */
export async function resumeBest(
  learner: Pick<Learner, 'input' | 'load'>,
  { spec, age, dataSha256, newest, readBest, log }: ResumeBestOptions,
): Promise<boolean> {
  const { earlyStopping, audit, privacy } = spec.learning;
  if (!earlyStopping || audit || privacy || newest?.v !== 2 || newest.sha256.data === dataSha256) return false;
  try {
    const [best, from] = [await readBest(), descriptionOf(newest)];
    if (best === undefined || from === undefined || learner.input === undefined) return false;
    const to = describeModel(spec, learner.input);
    // A learner takes over the memory of the weights that it is given.
    await learner.load({ age, tensors: structuredClone(best.tensors) }).catch((error: unknown) => {
      if (!(error instanceof ModelError)) throw error;
      return learner.load({ age, tensors: convertWeights(best.tensors, from, to, true) });
    });
    log.info({ age }, 'goes on from the best version, since the data have changed');
    return true;
  } catch (error) {
    const expected = [ModelError, MalformedError, FetchStalledError, VolumeFullError];
    if (!expected.some((kind) => error instanceof kind)) throw error;
    log.warn({ why: errorMessage(error) }, 'the best version cannot be used with the new data');
    return false;
  }
}
