import type { Logger } from 'pino';
import { readIfThere, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { ReputationBook } from '../../network/trust/index.ts';
import type { Problems } from '../problems.ts';
import type { Service } from '../service.ts';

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

export function reputationService(book: ReputationBook, file: string, problems: Problems): Service {
  const save = () =>
    problems.writing('reputation', () => replaceFile(realDisk, file, Buffer.from(JSON.stringify(book))));
  return { loops: [{ what: 'save reputation', everyMs: 30_000, run: save }], stop: save };
}
