/** Asks systemd which embedded clusters it runs. Nothing is recorded in their folders, which would be wrong after a unit is removed. */
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Io } from '../io.ts';

/** A unit that is enabled or running. */
export interface Unit {
  /** With `.service`. */
  readonly id: string;
  readonly user: string;
  /** Folder of its cluster. */
  readonly folder: string;
  /** Whether it runs, or systemd is about to start it again. */
  readonly isStarted: boolean;
  readonly restarts: number;
  /** Id of its process, or 0. */
  readonly pid: number;
}

/** The names that {@link listUnits} finds. */
export const UNIT_NAME = /^murmuration(-[-a-z0-9]+)?\.service$/;

const PROPERTIES = 'Id,User,WorkingDirectory,ActiveState,UnitFileState,NRestarts,MainPID';
const TIMEOUT_MS = 30_000;

/** The usual name for the unit of a cluster. */
export const unitName = (cluster: string): string =>
  cluster === 'murmuration' ? 'murmuration.service' : `murmuration-${cluster}.service`;

/** None on a machine without systemd. It needs no privileges. */
export async function listUnits(env: Io['env']): Promise<readonly Unit[]> {
  const words = ['show', '--all', `--property=${PROPERTIES}`, 'murmuration*.service'];
  const text = await promisify(execFile)('systemctl', words, { env, timeout: TIMEOUT_MS }).then(
    ({ stdout }) => stdout,
    () => '', // it is not installed, or the machine was not booted with it
  );
  return text.split('\n\n').flatMap((block) => {
    const property = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(block)?.[1] ?? '';
    const isStarted = ['active', 'activating'].includes(property('ActiveState'));
    if (!isStarted && !property('UnitFileState').startsWith('enabled')) return [];
    const [id, user, folder] = [property('Id'), property('User'), property('WorkingDirectory')];
    return [{ id, user, folder, isStarted, restarts: Number(property('NRestarts')), pid: Number(property('MainPID')) }];
  });
}

/** The unit that runs the cluster in this folder. */
export const unitOf = (units: readonly Unit[], folder: string): Unit | undefined =>
  units.find((unit) => realPath(unit.folder) === realPath(folder));

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return resolve(path); // it is missing, or another user's
  }
}
