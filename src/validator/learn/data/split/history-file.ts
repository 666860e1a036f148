import { z } from 'zod';
import { HeldOutHistory } from '../../../../api/index.ts';
import { oneAtATime } from '../../../../lib/base/index.ts';
import { decodeChecked, encode } from '../../../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../../../lib/disk/index.ts';

const LIMIT = { what: 'a record of held-out rows', maxBytes: 4096 };
const schema = z.object({
  v: z.literal(1),
  history: HeldOutHistory,
  /** The highest age of the checkpoints that it covers. One beyond it was saved by an earlier release, after a rollback. */
  age: z.int().min(0),
});

export type StoredHistory = Omit<z.infer<typeof schema>, 'v'>;

/** The history of a model's held-out rows, beside its checkpoints. */
export interface HistoryFile {
  /** Undefined if there is none. @throws MalformedError, or the disk's error */
  read(): Promise<StoredHistory | undefined>;
  /** @throws VolumeFullError, or the disk's error */
  write(stored: StoredHistory): Promise<void>;
}

export function historyFile(disk: Disk, file: string): HistoryFile {
  const inTurn = oneAtATime();
  return {
    async read() {
      const bytes = await readIfThere(disk, file);
      return bytes && decodeChecked(bytes, schema, LIMIT);
    },
    write: (stored) => inTurn(() => replaceFile(disk, file, [encode({ v: 1, ...stored })])),
  };
}
