/** The files that come with this release: charts, manifests, samples, scripts. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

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

/** The command that starts this program again, to be followed by its arguments. */
export const ownProgram = (): readonly [string, ...string[]] => {
  const extension = import.meta.url.slice(import.meta.url.lastIndexOf('.'));
  return [process.execPath, ...process.execArgv, fileURLToPath(new URL(`main${extension}`, import.meta.url))];
};

/** The version in package.json, such as `0.1.0`. */
export function releaseVersion(): string {
  const file = JSON.parse(readFileSync(join(projectFolder, 'package.json'), 'utf8')) as { readonly version: string };
  return file.version;
}
