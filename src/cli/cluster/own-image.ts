/** The image name of this program. Pods of an embedded cluster run the program itself instead of a container image. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compiledFolder, releaseVersion } from '../../client/folders.ts';
import type { Io } from '../io.ts';

/** The embedded cluster runs images of this repository only, with any tag. */
export const ownRepository = 'murmuration';

/** `murmuration:0.1.0-6e9aa47d7a40`. The tag has a hash of the program's files, so that a changed program is rolled out. */
export function ownImage(): string {
  const hash = createHash('sha256');
  const folder = fileURLToPath(new URL('../../', import.meta.url));
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => /\.[jt]s$/.test(file));
  for (const file of files.sort()) hash.update(`${file}\n`).update(readFileSync(join(folder, file)));
  return `${ownRepository}:${releaseVersion()}-${hash.digest('hex').slice(0, 12)}`;
}

/** The environment variables that the Dockerfile sets, and Node's compile cache, which is kept when a cluster is deleted. */
export const ownImageEnv = (env: Io['env']): Readonly<Record<string, string>> => ({
  NODE_ENV: 'production',
  NODE_OPTIONS: '--max-semi-space-size=2',
  MALLOC_MMAP_THRESHOLD_: '262144',
  NODE_COMPILE_CACHE: compiledFolder(env),
});

/** The command that starts this program again, to be followed by its arguments. */
export const ownProgram = (): readonly [string, ...string[]] => {
  const extension = import.meta.url.slice(import.meta.url.lastIndexOf('.'));
  return [process.execPath, ...process.execArgv, fileURLToPath(new URL(`../main${extension}`, import.meta.url))];
};
