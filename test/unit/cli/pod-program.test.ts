import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { ownProgram } from '../../../src/cli/cluster/own-image.ts';
import { podProgram } from '../../../src/cli/cluster/pod-program.ts';

const BUNDLER = `const fs = require('node:fs');
fs.appendFileSync(__dirname + '/runs', 'x');
fs.writeFileSync(process.argv[2] + '/main.js', '');`;

let project: string;
const tool = (name: string): string => join(project, 'tools/image', name);
const mainOf = async (image: string, now = Date.now): Promise<string> =>
  (await podProgram(image, { env: {}, now }, project)).at(-1)!;

beforeEach(async () => {
  project = await mkdtemp(join(tmpdir(), 'pod-program-'));
  await mkdir(tool(''), { recursive: true });
  await writeFile(tool('bundle.ts'), BUNDLER);
  await writeFile(join(project, 'package-lock.json'), '{}');
  return () => rm(project, { recursive: true });
});

describe('the program of embedded pods', () => {
  it('is bundled once, and again when the packages change', async () => {
    const first = await mainOf('a');
    expect(await mainOf('a')).toBe(first);
    await writeFile(join(project, 'package-lock.json'), '[]');
    expect(await mainOf('a')).not.toBe(first);
    expect([await readFile(tool('runs'), 'utf8'), existsSync(first)]).toEqual(['xx', true]);
  });

  it('can be bundled by two clusters at once', async () => {
    expect((await Promise.all([mainOf('a'), mainOf('a')])).map(existsSync)).toEqual([true, true]);
  });

  it('replaces old bundles of other sources, unless their process still runs', async () => {
    const [ended, running] = [await mainOf('a'), await mainOf('b')];
    await rename(join(ended, `../used-by-${process.pid}`), join(ended, `../used-by-${spawnSync('true').pid}`));
    const latest = await mainOf('c', () => Date.now() + 8 * 86_400_000);
    expect([ended, running, latest].map(existsSync)).toEqual([false, true, true]);
  });

  it('reports why the bundler has failed, and keeps nothing of its work', async () => {
    await writeFile(tool('bundle.ts'), `${BUNDLER} throw new Error('a syntax error');`);
    await expect(mainOf('a')).rejects.toThrow('a syntax error');
    expect(await readdir(join(project, '.work/bundles'))).toEqual([]);
  });

  it('is this program with MURMURATION_BUNDLE=off', async () => {
    expect(await podProgram('a', { env: { MURMURATION_BUNDLE: 'off' }, now: Date.now }, project)).toEqual(ownProgram());
  });

  it('is this program in an installed package', async () => {
    await rm(tool('bundle.ts'));
    expect(await mainOf('a')).toBe(ownProgram().at(-1));
  });
});
