import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile, realpath, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import type { PinnedFile } from '../../../api/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { PretrainedError } from '../errors.ts';
import { chooseFiles, type PretrainedSource } from './choose-files.ts';
import { hashFile } from './digest.ts';

/**
 * A folder in a claim. Links are followed, as the cache of Hugging Face needs it, but not out of the claim: the files go to other
 * validators, and the pod also has keys.
 * @param mount where the claim is mounted
 */
export function claimSource(
  mount: string,
  claim: { readonly claimName: string; readonly path?: string | undefined },
  { choose = chooseFiles, field = 'architecture.pretrained.claim', shownAs = '' } = {},
): PretrainedSource {
  const name =
    shownAs || `${claim.path === undefined ? 'the root' : `the folder ${claim.path}`} of the claim ${claim.claimName}`;
  const unreadable = (path: string, why: string): Error =>
    new PretrainedError(
      'PretrainedNotFound',
      `Could not read ${path} in ${name}: ${why}. Check ${field}, and that the validators may read the files.`,
    );
  const explain = (path: string, error: unknown): never => {
    const code = errorCode(error);
    throw code === undefined || code === 'ABORT_ERR' ? error : unreadable(path, code);
  };
  const locate = async (path: string): Promise<string> => {
    const [root, file] = await Promise.all([realpath(mount), realpath(join(mount, claim.path ?? '', path))]);
    if (!file.startsWith(root.endsWith(sep) ? root : root + sep))
      throw unreadable(path, 'it is a link that leads out of the claim');
    if (!(await stat(file)).isFile()) throw unreadable(path, 'it is not a regular file');
    return file;
  };
  const size = (path: string): Promise<number | undefined> =>
    locate(path).then(
      async (file) => (await stat(file)).size,
      (error: unknown) => (errorCode(error) === 'ENOENT' ? undefined : explain(path, error)),
    );
  const reading = <T>(path: string, read: (file: string) => Promise<T>): Promise<T> =>
    locate(path)
      .then(read)
      .catch((error: unknown) => explain(path, error));
  return {
    name,
    async *read(_pin, path, start, signal) {
      try {
        yield* createReadStream(await locate(path), { start, signal, highWaterMark: 256 * 1024 });
      } catch (error) {
        explain(path, error);
      }
    },
    async pin({ check, signal }) {
      const content = (path: string) => reading(path, (file) => readFile(file));
      const files: PinnedFile[] = [];
      for (const path of await choose({ name: `T${name.slice(1)}`, size, content }, check)) {
        const hash = createHash('sha256');
        const bytes = await reading(path, (file) => hashFile(hash, file, signal));
        if (bytes === undefined) throw unreadable(path, 'it was deleted');
        files.push({ path, bytes, digest: `sha256:${hash.digest('hex')}` });
      }
      return { files };
    },
  };
}
