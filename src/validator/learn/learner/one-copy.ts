import { oneAtATime } from '../../../lib/base/index.ts';
import { collectGarbage, freeSnapshot, type Learner, type Snapshot } from '../../../ml/learning/index.ts';

type Holder = Pick<Learner, 'code'> & Partial<Pick<Learner, 'maxMessageBytes'>>;

const turns = new WeakMap<Holder, ReturnType<typeof oneAtATime>>();

/**
 * Runs work that holds a copy of a learner's weights, such as a checkpoint, a proposal or a merge. With `code`, such work takes turns, and
 * its copy is freed before the next one is made. Otherwise all copies would wait together for the end of a round. See ADR 103.
 * @param work must not call this function again, and must not wait for peers
 */
export function withOneCopy<T>(learner: Holder, work: () => Promise<T>): Promise<T> {
  if (learner.code === undefined) return work();
  const inTurn = turns.get(learner) ?? oneAtATime();
  turns.set(learner, inTurn);
  return inTurn(() => work().finally(() => collectGarbage(learner.maxMessageBytes ?? 0)));
}

/** Gives `use` a snapshot in its turn, and frees that. The collector would still find it in the message that has brought it. */
export function withSnapshot<T>(
  learner: Holder & Pick<Learner, 'snapshot'>,
  use: (snapshot: Snapshot) => T | Promise<T>,
): Promise<T> {
  return withOneCopy(learner, async () => {
    const snapshot = await learner.snapshot();
    try {
      return await use(snapshot);
    } finally {
      freeSnapshot(snapshot);
    }
  });
}
