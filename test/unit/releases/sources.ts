/** The sources of earlier releases, from the history of the repository. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, symlink } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { startValidator } from '../../../src/validator/index.ts';

export const COMMITS = {
  '0.1.0': '0c13d63',
  '0.2.0': '81f9569',
  '0.3.0': '8a40d344',
  '0.4.0': '5d98ab3b',
  '0.5.0': 'b8d87560',
} as const;
export type Release = keyof typeof COMMITS;
/** The last release. A test about the behaviour of one particular release names that release instead. */
export const PREVIOUS: Release = '0.5.0';

const RELEASES = Object.keys(COMMITS) as Release[];
/** A release and all later ones. */
export const releasesSince = (first: Release): readonly Release[] => RELEASES.slice(RELEASES.indexOf(first));

const ROOT = join(import.meta.dirname, '../../..');

/** False in a shallow clone, which `git fetch --unshallow` completes. */
export const hasHistory = (): boolean =>
  Object.values(COMMITS).every((commit) => spawnSync('git', ['cat-file', '-e', commit], { cwd: ROOT }).status === 0);

/** Unpacks a release, which then runs with the packages of this checkout. Returns its folder `src`. */
export async function unpack(release: Release, into: string): Promise<string> {
  const parts = ['src', 'data', 'crds', 'charts', 'manifests', 'package.json'];
  if (releasesSince('0.5.0').includes(release)) parts.push('python');
  const archive = execFileSync('git', ['archive', COMMITS[release], ...parts], { cwd: ROOT, maxBuffer: 2 ** 28 });
  await mkdir(into, { recursive: true });
  execFileSync('tar', ['-x', '-C', into], { input: archive });
  await symlink(join(ROOT, 'node_modules'), join(into, 'node_modules'));
  return join(into, 'src');
}

/** The validator of a release, to run in this process. */
export const validatorOf = async (release: Release, into: string): Promise<typeof startValidator> =>
  createRequire(import.meta.url)(join(await unpack(release, into), 'validator/index.ts')).startValidator;
