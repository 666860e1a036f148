import type { Logger } from 'pino';
import { BadInputError } from '../../data/index.ts';
import { type Learner, LearnerStoppedError, type LentRows, TrainingDivergedError } from '../../learning/index.ts';

/** Rows that users have sent for a model. */
export interface UserRowsSource {
  readonly rows: (uid: string) => LentRows | undefined;
  /** The model cannot be trained on them: they are deleted. */
  readonly discard: (uid: string) => Promise<unknown>;
}

/** Passes user rows to a learner, and deletes them if they are invalid. */
export class UserRowsFeeder {
  readonly #uid: string;
  readonly #source: UserRowsSource | undefined;
  readonly #log: Logger;

  constructor(uid: string, source: UserRowsSource | undefined, log: Logger) {
    this.#uid = uid;
    this.#source = source;
    this.#log = log;
  }

  get hasRows(): boolean {
    return this.#source?.rows(this.#uid) !== undefined;
  }

  /** Gives the learner the rows as they are now. @throws what the learner throws for another reason than the rows */
  async feed(learner: Learner): Promise<void> {
    try {
      await learner.lend(this.#source?.rows(this.#uid));
    } catch (error) {
      if (error instanceof LearnerStoppedError) return; // the next learner gets them
      this.#log.warn({ err: error }, 'rows of users do not fit the model and are deleted');
      await this.#source?.discard(this.#uid);
      if (!(error instanceof BadInputError)) throw error;
    }
  }

  /** Training that diverges while users' rows are in it may do so because of them: the retry does not use them. */
  async deleteIfDiverged(error: unknown): Promise<void> {
    if (!(error instanceof TrainingDivergedError) || !this.hasRows) return;
    this.#log.warn({ err: error }, 'training diverged with rows of users, which are deleted');
    await this.#source?.discard(this.#uid);
  }
}
