import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** A Python package, and the modules of it that are used. */
export interface PythonPackage {
  readonly name: string;
  readonly version: string;
  readonly modules: string;
  /** Other requirements for the same environment, such as `torch==2.16.0`. */
  readonly more?: readonly string[];
}

/**
 * Installs a package with install-python.sh, which prints its progress.
 * @returns path of the interpreter
 */
export function installPython({ name, version, modules, more = [] }: PythonPackage): string {
  const script = join(import.meta.dirname, '..', 'install-python.sh');
  const { status, stdout } = spawnSync('bash', [script, name, version, modules, ...more], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const path = stdout.trim();
  if (status !== 0 || path === '') throw new Error(`${name} could not be installed (see above)`);
  return path;
}
