import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { endlessManifestFlag } from '../endless-manifest.ts';
import { Home } from '../scenario/cluster.ts';
import { laterLife } from '../scenario/later-life.ts';
import { Folder, root } from './folder.ts';

const folder = await Folder.make();
const installed = join(folder.path, 'node_modules', 'murmuration');
const home = new Home(folder.path, join(installed, 'bin', 'murmur.js'));
afterAll(async () => {
  await folder.run('npx', 'murmur', 'down', '--yes');
  await folder[Symbol.asyncDispose]();
});

it('the packed package has the same files as the one from git', async () => {
  await folder.install(`git+file://${root}`);
  const fromGit = await readdir(installed);
  await folder.printed(join(root, 'tools', 'build.sh'));
  await folder.printed('npm', 'pack', root, '--ignore-scripts', '--pack-destination', folder.path);
  const packed = (await readdir(folder.path)).find((name) => name.endsWith('.tgz'));
  await folder.install(`./${packed}`);
  expect(await readdir(installed)).toEqual(fromGit);
});

describe('a fleet of the packed package', () => {
  beforeAll(async () => home.done('up', '--cluster', 'embedded', await endlessManifestFlag(home.folder)));
  laterLife(() => home);
});
