import { z } from 'zod';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';

const stateSchema = z.object({
  v: z.literal(1),
  publicKey: z.string().max(132),
  /** The signer's record of votes that this is about, see `SignerIdentity`. */
  record: z.string().max(64),
  /** Number of heights above the past ones at which the validator only listens. */
  listen: z.int().min(0).max(1000),
  /**
   * Models for which the key may have voted before, by uid, and up to which age; null while that is not known. There was no earlier vote for
   * other models.
   */
  models: z.record(z.string().max(128), z.int().min(0).nullable()),
  /** A vote of this key that another signer has made. */
  elsewhere: z.object({ model: z.string().max(128), age: z.int().min(0) }).optional(),
});

/** State of doppelganger protection: what is known about earlier votes of the stake key that the signer has not recorded. */
export type DoppelgangerState = z.infer<typeof stateSchema>;

/** Persists the doppelganger state in a small file. */
export interface DoppelgangerStateFile {
  /** undefined when there is none, or none that can be read. */
  load(): Promise<DoppelgangerState | undefined>;
  save(past: DoppelgangerState): Promise<void>;
}

export function doppelgangerStateFile(disk: Disk, path: string): DoppelgangerStateFile {
  return {
    load: async () => jsonIfValid(await readIfThere(disk, path), stateSchema), // a damaged state is rebuilt
    save: (past) => replaceFile(disk, path, Buffer.from(JSON.stringify(past))),
  };
}
