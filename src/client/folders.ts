/** Folders on this machine: that of this release, with charts, manifests, samples and scripts, and the cache. */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ClientIo } from './io.ts';

/** Folder of `package.json`, two above this one in both `src/` and `dist/`. */
export const projectFolder: string = fileURLToPath(new URL('../../', import.meta.url));

/** Resolves a file name given by the user: relative to `folder`, or else among the files of this release. */
export function namedFile(file: string, folder: string): string {
  const typed = resolve(folder, file);
  const own = resolve(projectFolder, file);
  return !existsSync(typed) && existsSync(own) ? own : typed;
}

/** Whether this runs in a checkout, where scripts can build missing programs, and not in an installed package or an image. */
export const isCheckout = (): boolean => existsSync(join(projectFolder, 'tools', 'up.sh'));

/** The version in package.json, such as `0.1.0`. */
export function releaseVersion(): string {
  const file = JSON.parse(readFileSync(join(projectFolder, 'package.json'), 'utf8')) as { readonly version: string };
  return file.version;
}

/** The folder for everything that can be downloaded, built or written again. See data-folder.ts for the rest. */
export const cacheFolder = (env: ClientIo['env']): string =>
  env.MURMURATION_CACHE ?? join(env.HOME ?? homedir(), '.cache', 'murmuration');

/** Node's compile cache for this program. It halves the start time of the next command. */
export const compiledFolder = (env: ClientIo['env']): string =>
  env.NODE_COMPILE_CACHE ?? join(cacheFolder(env), 'compiled');
