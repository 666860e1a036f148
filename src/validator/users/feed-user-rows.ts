import type { Logger } from 'pino';
import { BadInputError } from '../../ml/data/index.ts';
import { type Learner, LearnerStoppedError, TrainingDivergedError } from '../../ml/learning/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';
import type { LearnerHooks } from '../hooks.ts';
import type { UserRows } from './user-rows.ts';

export interface FeedOptions {
  readonly rows: Pick<UserRows, 'of' | 'dropInvalid'>;
  readonly log: Logger;
}

/** Gives a learner the rows as they are now, and deletes them if they are invalid. @throws what it throws for another reason than the rows */
export async function feedUserRows(
  { uid, name }: TrainingModel,
  learner: Learner,
  { rows, log }: FeedOptions,
): Promise<void> {
  try {
    await learner.lend(rows.of(uid));
  } catch (error) {
    if (error instanceof LearnerStoppedError) return; // the next learner gets them
    log.warn({ model: name, err: error }, 'rows of users do not fit the model and are deleted');
    await rows.dropInvalid(uid);
    if (!(error instanceof BadInputError)) throw error;
  }
}

/** Each new learner gets the rows. Training that diverges may do so because of them, so the retry does not use them. */
export const userRowsHooks = ({ rows, log }: FeedOptions): LearnerHooks => ({
  async loaded(model, learner) {
    if (rows.of(model.uid) !== undefined) await feedUserRows(model, learner, { rows, log });
  },
  async failed({ uid, name }, error) {
    if (!(error instanceof TrainingDivergedError) || rows.of(uid) === undefined) return;
    log.warn({ model: name, err: error }, 'training diverged with rows of users, which are deleted');
    await rows.dropInvalid(uid);
  },
});
