import path from 'node:path';
import type { Logger } from 'pino';
import { oneAtATime } from '../../lib/base/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { Learner, LearnerInit } from '../../ml/learning/index.ts';
import type { Problems } from '../problems.ts';
import { AuditBook } from './audit-book.ts';
import type { AuditedLearner } from './audited-task.ts';

export interface AuditStoreOptions {
  readonly stateDir: string;
  /** This validator's peer id. */
  readonly self: string;
  readonly disk: Disk;
  /** Unix milliseconds. */
  readonly now: () => number;
  readonly problems: Pick<Problems, 'writing'>;
  readonly log: Logger;
}

/** The book of audits on the volume. Nothing is written unless a model is audited. */
export interface AuditStore {
  readonly book: AuditBook;
  /** Writes the book if it has changed. Never rejects. */
  save(): Promise<void>;
  /** Starts a learner, in a new run if its model has `learning.audit`. */
  startRun(init: LearnerInit, create: (init: LearnerInit) => Learner): Learner;
  runOf(learner: AuditedLearner): number | undefined;
}

/** A file that cannot be read is ignored. */
export async function openAuditStore(options: AuditStoreOptions): Promise<AuditStore> {
  const { stateDir, self, disk, problems, log } = options;
  const file = path.join(stateDir, 'audits', 'book.json');
  const book = await load(file, options);
  const runs = new WeakMap<AuditedLearner, number>();
  const inTurn = oneAtATime();
  let saved = book.changes;
  const write = async (): Promise<void> => {
    const { changes } = book;
    if (changes === saved) return;
    await replaceFile(disk, file, Buffer.from(JSON.stringify(book)));
    saved = changes;
  };
  const save = async (): Promise<void> => {
    await inTurn(() => problems.writing('audits', write)).catch((error: unknown) =>
      log.error({ err: error }, 'could not save the results of audits'),
    );
  };
  return {
    book,
    save,
    startRun(init, create) {
      if (init.model.spec.learning.audit === undefined) return create(init);
      const run = book.nextRun();
      void save();
      const learner = create({ ...init, audit: { validator: self, run } });
      runs.set(learner, run);
      return learner;
    },
    runOf: (learner) => runs.get(learner),
  };
}

async function load(file: string, { disk, now, log }: AuditStoreOptions): Promise<AuditBook> {
  try {
    const bytes = await readIfThere(disk, file);
    return new AuditBook(now, bytes && JSON.parse(Buffer.from(bytes).toString()));
  } catch (error) {
    log.warn({ err: error, file }, 'the saved results of audits cannot be read; starting without them');
    return new AuditBook(now);
  }
}
