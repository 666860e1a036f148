import { createHash } from 'node:crypto';
import { readdir, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { errorCode } from '../../../lib/disk/index.ts';

/**
 * A fingerprint of a validator's own files that does not need their content: real paths, sizes and modification times, also of each
 * file in a folder. It changes too when a file goes missing.
 * @param labelsFile name of a file with labels in the same folder
 */
export async function ownFingerprint(location: string, labelsFile: string | undefined): Promise<string> {
  const hash = createHash('sha256');
  const add = async (file: string, isRoot: boolean): Promise<void> => {
    try {
      // Kubernetes replaces the folder of a ConfigMap when it changes.
      const real = isRoot ? await realpath(file) : file;
      const found = await stat(real);
      if (!found.isDirectory()) hash.update(`${real} ${found.size} ${found.mtimeMs}\n`);
      else if (isRoot) {
        const entries = await readdir(real, { recursive: true, withFileTypes: true });
        for (const inner of entries.map(({ parentPath, name }) => path.join(parentPath, name)).sort())
          await add(inner, false);
      }
    } catch (error) {
      if (errorCode(error) === undefined) throw error;
      hash.update(`${file} ${errorCode(error)}\n`);
    }
  };
  await add(location, true);
  if (labelsFile !== undefined) await add(path.join(path.dirname(location), labelsFile), true);
  return hash.digest('hex');
}
