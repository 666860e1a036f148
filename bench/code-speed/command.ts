/** Runs an app as users do: with `murmur train` of the last build, on an embedded cluster of its own. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { flowerPython } from '../../test/code/python.ts';
import { configOf, type Setting, temporaryFolder } from './setting.ts';

const MURMUR = join(import.meta.dirname, '../../bin/murmur.js');
export const MODEL = 'timed';

/** @returns the standard output */
export type Murmur = (...words: readonly string[]) => Promise<string>;

/** Trains to the end, and deletes the cluster after `use`. Its folder is the app's `log`. */
export async function afterTraining<Result>(
  app: string,
  setting: Setting,
  flags: readonly string[],
  use: (folder: string, murmur: Murmur) => Promise<Result>,
): Promise<Result> {
  await using temporary = await temporaryFolder();
  const folder = temporary.path;
  const env = { PATH: process.env.PATH, HOME: folder, MURMURATION_CACHE: folder, FLWR_TELEMETRY_ENABLED: '0' };
  const murmur: Murmur = async (...words) =>
    (await promisify(execFile)(process.execPath, [MURMUR, ...words], { cwd: folder, env })).stdout;
  const config = Object.entries({ ...configOf(setting), log: folder }).map((pair) => `--config=${pair.join('=')}`);
  const place = ['--embedded', '--validators', String(setting.members), '--python', await flowerPython()];
  try {
    await murmur('train', app, '--name', MODEL, ...place, ...config, ...flags);
    return await use(folder, murmur);
  } finally {
    await murmur('down', '--yes');
  }
}
