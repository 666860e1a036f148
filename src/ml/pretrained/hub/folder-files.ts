import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorCode } from '../../../lib/disk/index.ts';
import { chooseFiles, type SizedFiles } from './choose-files.ts';

/** The files of a local folder that a pin of it would have. @throws PretrainedError, or the disk's error */
export async function filesInFolder(folder: string, name: string): Promise<SizedFiles> {
  const size = (path: string): Promise<number | undefined> =>
    stat(join(folder, path)).then(
      (found) => (found.isFile() ? found.size : undefined),
      (error: unknown) => {
        if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ENOTDIR') return undefined;
        throw error;
      },
    );
  const paths = await chooseFiles({ name, size, content: (path) => readFile(join(folder, path)) });
  return { files: await Promise.all(paths.map(async (path) => ({ path, bytes: (await size(path)) ?? 0 }))) };
}
