import { readFileSync } from 'node:fs';
import { errorCode } from '../../lib/disk/index.ts';
import type { World } from '../world.ts';

/**
 * Polls a file and passes on its bytes whenever they have changed. The kubelet replaces a mounted ConfigMap by renaming a link,
 * and the file may not exist yet, so watching it would miss changes.
 */
export async function followFile(
  path: string,
  parts: {
    readonly everyMilliseconds: number;
    readonly sleep: World['sleep'];
    readonly onBytes: (bytes: Uint8Array) => Promise<void>;
    readonly onError: (error: unknown) => void;
  },
  signal: AbortSignal,
): Promise<void> {
  let last: Buffer | undefined;
  while (!signal.aborted) {
    try {
      // The file is small and local. An asynchronous read would wake threads eight times, which is much for an idle validator.
      const bytes = readFileSync(path);
      if (last === undefined || !bytes.equals(last)) {
        last = bytes;
        await parts.onBytes(bytes);
      }
    } catch (error) {
      if (signal.aborted) return;
      if (errorCode(error) !== 'ENOENT') parts.onError(error);
    }
    await parts.sleep(parts.everyMilliseconds, signal).catch(() => undefined);
  }
}
