import type { Logger } from 'pino';
import { shortErrorMessage } from '../../lib/base/index.ts';
import { type Disk, readIfThere, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { decodeSignedCharter, encodeSignedCharter, type SignedCharter } from './signed-charter.ts';

/** Stores the last charter of a peer. */
export interface CharterStore {
  /** The stored charter; undefined when there is none or it cannot be read. It is not verified yet. */
  load(): Promise<SignedCharter | undefined>;
  /** Atomic: after a crash there is either the old or the new charter. */
  save(signed: SignedCharter): Promise<void>;
}

/** Stores the charter in a file, which one process may use at a time. */
export function fileCharterStore(path: string, log?: Logger, disk: Disk = realDisk): CharterStore {
  return {
    async load() {
      try {
        const bytes = await readIfThere(disk, path);
        return bytes && decodeSignedCharter(bytes);
      } catch (error) {
        log?.warn({ path, reason: shortErrorMessage(error) }, 'cannot read the stored charter, continuing without it');
        return undefined;
      }
    },
    save: (signed) => replaceFile(disk, path, encodeSignedCharter(signed)),
  };
}

/** Stores the charter in memory: for the operator, which makes charters, and for tests. */
export function memoryCharterStore(initial?: SignedCharter): CharterStore {
  let kept = initial;
  return {
    load: async () => kept,
    save: async (signed) => {
      kept = signed;
    },
  };
}
