/** Creates the folder in which a container starts, with links to its mounts. */
import { existsSync, lstatSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolderSync } from '../../../lib/disk/index.ts';
import type { VolumeMount } from '../../pod.ts';
import { normalizePath } from '../pod/container-paths.ts';
import { VolumeError } from './content.ts';

/** @param folderOf returns the folder of a volume. @throws VolumeError */
export function makeRoot(
  root: string,
  mounts: readonly VolumeMount[],
  folderOf: (volume: string) => string | undefined,
): void {
  rmSync(root, { recursive: true, force: true });
  mkdirSync(root, { recursive: true, mode: 0o700 });
  // Outer mounts first: an inner mount is a link inside the outer volume.
  for (const { name, mountPath, subPath } of [...mounts].sort((a, b) => a.mountPath.length - b.mountPath.length)) {
    const volume = folderOf(name);
    if (volume === undefined) throw new VolumeError(`the pod has no volume "${name}"`);
    const target = subPath === undefined || subPath === '' ? volume : join(volume, normalizePath(subPath).slice(1));
    if (!existsSync(target)) makeFolderSync(target);
    const link = join(root, normalizePath(mountPath).slice(1));
    mkdirSync(dirname(link), { recursive: true });
    if (isLink(link)) rmSync(link);
    if (!existsSync(link)) symlinkSync(target, link);
  }
  // Every image has this folder.
  if (!existsSync(join(root, 'tmp'))) mkdirSync(join(root, 'tmp'));
}

const isLink = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
