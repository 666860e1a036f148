/** The program that the pods of an embedded cluster run. In a checkout it is a bundle, which loads several times faster than the sources. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { failed } from '../../client/errors.ts';
import { projectFolder } from '../../client/folders.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { ifMissing, namesIn, realDisk, syncFolder } from '../../lib/disk/index.ts';
import type { Io } from '../io.ts';
import { ownProgram } from './own-image.ts';
import { commandLine } from './process-record.ts';

const BUNDLER = 'tools/image/bundle.ts';
/** Bundles of other sources are kept this long after their last start, and while a cluster runs them. */
const KEEP_MS = 7 * 24 * 3_600_000;
/** Each process that uses a bundle leaves an empty file with this prefix and its id there. */
const USED_BY = 'used-by-';

/**
 * Returns the command of a pod, to be followed by its arguments. Makes the bundle unless it exists.
 * @param image the name from `ownImage`, which changes with the sources
 * @throws CommandError if the sources cannot be bundled
 */
export async function podProgram(
  image: string,
  { env, now }: Pick<Io, 'env' | 'now'>,
  project = projectFolder,
): Promise<readonly [string, ...string[]]> {
  // A compiled program may be older than the sources, and an installed package has no bundler.
  const canBundle = import.meta.url.endsWith('.ts') && existsSync(join(project, BUNDLER));
  if (env.MURMURATION_BUNDLE === 'off' || !canBundle) return ownProgram();
  const hash = createHash('sha256').update(image);
  for (const file of [BUNDLER, 'package-lock.json']) hash.update(await readFile(join(project, file)));
  const bundles = join(project, '.work', 'bundles');
  const folder = join(bundles, hash.digest('hex').slice(0, 12));
  if (!existsSync(folder)) {
    await mkdir(bundles, { recursive: true });
    await removeOlder(bundles, now() - KEEP_MS);
    await bundle(project, folder);
  }
  await writeFile(join(folder, `${USED_BY}${process.pid}`), '');
  return [process.execPath, ...process.execArgv, join(folder, 'main.js')];
}

/** The folder appears only when it is complete, also after a power cut. */
async function bundle(project: string, folder: string): Promise<void> {
  const aside = await mkdtemp(`${folder}.part-`);
  try {
    await promisify(execFile)(process.execPath, [join(project, BUNDLER), aside]);
    // A file is synced in the same way as a folder.
    const names = ['.', ...(await readdir(aside, { recursive: true }))];
    await Promise.all(names.map((name) => syncFolder(realDisk, join(aside, name))));
    await rename(aside, folder);
  } catch (error) {
    await rm(aside, { recursive: true, force: true });
    // Another cluster has made the same bundle meanwhile.
    if (existsSync(folder)) return;
    throw failed(
      `The sources could not be bundled: ${errorMessage(error)}`,
      'Check them and the packages with `make lint`. With MURMURATION_BUNDLE=off, pods run the sources themselves.',
    );
  }
}

async function removeOlder(bundles: string, time: number): Promise<void> {
  for (const name of await readdir(bundles)) {
    const folder = join(bundles, name);
    const found = await stat(folder).catch(ifMissing);
    if (found === undefined || found.mtimeMs >= time || (await isInUse(folder))) continue;
    await rm(folder, { recursive: true, force: true });
  }
}

async function isInUse(folder: string): Promise<boolean> {
  for (const name of await namesIn(realDisk, folder))
    if (name.startsWith(USED_BY) && (await commandLine(Number(name.slice(USED_BY.length)))) !== '') return true;
  return false;
}
