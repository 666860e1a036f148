import { freeSnapshot, isStored, type Learner, type Snapshot } from '../../../ml/learning/index.ts';

/** Gives `use` a snapshot that lasts while it runs, and frees that. The collector would still find it in the message that has brought it. */
export async function withSnapshot<T>(
  learner: Pick<Learner, 'snapshot'>,
  use: (snapshot: Snapshot) => T | Promise<T>,
): Promise<T> {
  const snapshot = await learner.snapshot();
  using _ = isStored(snapshot.stream) ? snapshot.stream.open() : undefined;
  try {
    return await use(snapshot);
  } finally {
    freeSnapshot(snapshot);
  }
}
