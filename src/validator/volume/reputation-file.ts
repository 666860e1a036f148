import type { Logger } from 'pino';
import { readIfThere, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { ReputationBook } from '../../network/trust/index.ts';
import type { Idleness } from '../idleness.ts';
import type { Problems } from '../problems.ts';
import type { Service } from '../service.ts';

/** Passed challenges move reputations a little for ever, which is not worth a write. A failed one moves them further. */
const MIN_CHANGE = 0.1;

/** Loads the reputation of the peers from before a restart; empty if the file is missing or cannot be read. */
export async function loadReputation(file: string, monotonic: () => number, log: Logger): Promise<ReputationBook> {
  const clock = { now: monotonic };
  const bytes = await readIfThere(realDisk, file);
  if (bytes === undefined) return new ReputationBook(clock);
  try {
    return ReputationBook.fromJSON(JSON.parse(Buffer.from(bytes).toString()), clock);
  } catch (error) {
    log.warn({ err: error, file }, 'the saved reputation of peers cannot be read; starting without it');
    return new ReputationBook(clock);
  }
}

/** Saves reputations when they have changed. An idle validator writes nothing, and catches up when it has work again or stops. */
export function reputationService(
  book: ReputationBook,
  file: string,
  { problems, idleness }: { readonly problems: Problems; readonly idleness: Pick<Idleness, 'isIdle'> },
): Service {
  /** What a restart would load. Its clock stands still, since reputations do not decay in the file. */
  let saved: ReputationBook | undefined;
  const save = () =>
    problems.writing('reputation', async () => {
      const json = book.toJSON();
      await replaceFile(realDisk, file, Buffer.from(JSON.stringify(json)));
      saved = ReputationBook.fromJSON(json, { now: () => 0 });
    });
  const saveIfChanged = async (): Promise<void> => {
    if (idleness.isIdle) return;
    if (saved === undefined || book.distanceTo(saved) >= MIN_CHANGE) await save();
  };
  return { loops: [{ what: 'save reputation', everyMs: 30_000, run: saveIfChanged }], stop: save };
}
