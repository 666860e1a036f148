/** The sources of the last release, from the history of the repository. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, symlink } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { startValidator } from '../../../src/validator/index.ts';

/** Tests run only the last release. The earlier ones have left recorded files. */
export const PREVIOUS = '0.6.0';
export const PREVIOUS_COMMIT = '47bb0632b';

const ROOT = join(import.meta.dirname, '../../..');

/** False in a shallow clone, which `git fetch --unshallow` completes. */
export const hasHistory = (): boolean =>
  spawnSync('git', ['cat-file', '-e', PREVIOUS_COMMIT], { cwd: ROOT }).status === 0;

/** Unpacks the last release, which then runs with the packages of this checkout. Returns its folder `src`. */
export async function unpack(into: string): Promise<string> {
  const parts = ['src', 'data', 'crds', 'charts', 'manifests', 'python', 'Dockerfile', 'package.json'];
  const archive = execFileSync('git', ['archive', PREVIOUS_COMMIT, ...parts], { cwd: ROOT, maxBuffer: 2 ** 28 });
  await mkdir(into, { recursive: true });
  execFileSync('tar', ['-x', '-C', into], { input: archive });
  await symlink(join(ROOT, 'node_modules'), join(into, 'node_modules'));
  return join(into, 'src');
}

/** The validator of the last release, to run in this process. */
export const previousValidator = async (into: string): Promise<typeof startValidator> =>
  createRequire(import.meta.url)(join(await unpack(into), 'validator/index.ts')).startValidator;
