import { spawnSync } from 'node:child_process';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { scratch } from './worker/fixtures.ts';

/** What `make up`, `make build`, `make coverage` and the manual's `murmur pull` leave in a checkout. */
const GENERATED = ['.work/bundles/a/main.js', 'dist/cli/main.js', 'coverage/sorter.js', 'digits-model/model.json'];
const SOURCE = 'src/main.ts';

it('the linter checks the sources, but not what commands have generated', async () => {
  const cwd = await scratch();
  for (const file of ['biome.json', '.gitignore']) await copyFile(file, join(cwd, file));
  const files = [SOURCE, ...GENERATED];
  for (const file of files) {
    await mkdir(dirname(join(cwd, file)), { recursive: true });
    await writeFile(join(cwd, file), '[1,   2]');
  }
  const { stderr } = spawnSync(resolve('node_modules/.bin/biome'), ['check', '.'], { cwd, encoding: 'utf8' });
  expect(files.filter((file) => stderr.includes(file))).toEqual([SOURCE]);
});
