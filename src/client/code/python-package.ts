/** The Python package `murmuration`, which is a part of this release. */
import { cp, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { failed, fileReason } from '../errors.ts';
import { projectFolder } from '../folders.ts';

const PACKAGE = 'murmuration';

/** The folder that belongs on PYTHONPATH. */
export const pythonPackageFolder = (): string => join(projectFolder, 'python');

/** Copies the package into a folder for PYTHONPATH, and replaces an earlier copy. @throws CommandError */
export async function copyPythonPackage(into: string): Promise<void> {
  const [source, target] = [join(pythonPackageFolder(), PACKAGE), join(into, PACKAGE)];
  if (source === target) throw failed(`${target} is the Python package itself.`, 'Choose another folder.');
  try {
    await rm(target, { recursive: true, force: true });
    await cp(source, target, { recursive: true, filter: (path) => basename(path) !== '__pycache__' });
  } catch (error) {
    throw failed(`Could not copy the Python package from ${source} to ${target}: ${fileReason(error)}.`);
  }
}
