import { join } from 'node:path';
import type { Io } from '../io.ts';

/** Flags of `murmur signer export` and `import`. */
export interface HistoryFlags {
  readonly stateDir: string;
}

/** Prints what the stake keys of a signer have signed. */
export async function exportVotes({ stateDir }: HistoryFlags, io: Io): Promise<void> {
  const { exportHistory } = await import('../../network/trust/index.ts');
  const history = await exportHistory(join(stateDir, 'protection'));
  io.out.write(`${JSON.stringify(history, undefined, 2)}\n`);
}

/** Adds a history from standard input to that of a signer. */
export async function importVotes({ stateDir }: HistoryFlags, io: Io): Promise<void> {
  const { importHistory, parseHistory } = await import('../../network/trust/index.ts');
  const history = parseHistory(await io.readInput(), 'the input');
  await importHistory(join(stateDir, 'protection'), history);
  const votes = history.keys.reduce((sum, key) => sum + key.votes.length, 0);
  io.err.write(`added ${votes} votes of ${history.keys.length} keys; a signer that was running has to be restarted\n`);
}
