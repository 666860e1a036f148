import { z } from 'zod';
import { oneAtATime } from '../../../lib/base/index.ts';
import { decodeChecked, encode } from '../../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../../lib/disk/index.ts';

const LIMIT = { what: 'the record of a run', maxBytes: 1024 };
const count = z.int().min(0);
const schema = z.object({
  v: z.literal(1),
  /** The digests of the spec and of the data, as in manifests. */
  spec: z.string(),
  data: z.string(),
  /** Whether the run has begun from the approved version or from that of `learning.resumeFrom`. */
  hasGoneBack: z.boolean(),
  /** As in manifests. */
  rollbacks: count.exactOptional(),
  /** With gossip on own data: the age at which a validator last got new rows, as far as these weights have taken note of it. */
  rowsAge: count.exactOptional(),
  /** See EpochsStart. Rows are counted only while the spec has `learning.epochs`. */
  epochsFrom: z.object({ age: count, rows: count.exactOptional() }),
});

/** The run that the weights of the newest checkpoint belong to. A run is the training between two changes of data or spec. */
export type RunRecord = Readonly<Omit<z.infer<typeof schema>, 'v'>>;

/** The record of a model's run, beside its checkpoints. */
export interface RunFile {
  /** Undefined if there is none. @throws MalformedError, or the disk's error */
  read(): Promise<RunRecord | undefined>;
  /** @throws VolumeFullError, or the disk's error */
  write(record: RunRecord): Promise<void>;
}

export function runFile(disk: Disk, file: string): RunFile {
  const inTurn = oneAtATime();
  return {
    async read() {
      const bytes = await readIfThere(disk, file);
      if (bytes === undefined) return undefined;
      const { v: _format, ...record } = decodeChecked(bytes, schema, LIMIT);
      return record;
    },
    write: (record) => inTurn(() => replaceFile(disk, file, [encode({ v: 1, ...record })])),
  };
}
