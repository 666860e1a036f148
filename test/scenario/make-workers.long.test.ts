/** Runs `make workers`, and then the commands of docs/guides/workers.md on its cluster. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { missing } from '../missing-program.ts';
import { eventually, freePort, Home } from './cluster.ts';

const run = promisify(execFile);
const MAIN = resolve('src/cli/main.ts');

describe('make workers', () => {
  let home: Home;
  beforeAll(async () => {
    home = await Home.make();
  });
  afterAll(async () => {
    await run('make', ['down'], { env: home.env });
    await home.remove();
  });

  test('shows a worker that returns, and one that is dropped', async () => {
    const { stdout } = await run('make', ['workers'], { env: home.env });
    expect(stdout).toMatch(/laptop +working.*laptop +away.*desktop +working.*laptop +working.*lazy +dropped/s);
    expect(stdout).toContain('lazy was dropped: a result differed from its replay.');
  });

  test('leaves a fleet that a worker reaches through a forwarded port', async ({ skip }) => {
    const env = { ...home.env, KUBECONFIG: join(home.folder, 'cache', 'kubeconfig-workers-owner') };
    const options = { env, cwd: home.folder };
    if (spawnSync('kubectl', ['version', '--client'], options).status !== 0)
      skip(missing('there is no kubectl on PATH'));
    const murmur = (...words: string[]) => run(process.execPath, [MAIN, ...words], options);
    const start = (program: string, words: string[]): void => {
      const child = spawn(program, words, { ...options, stdio: 'ignore' });
      onTestFinished(() => void child.kill());
    };
    const port = String(await freePort(31_700));
    const [forward, invite] = readFileSync('docs/guides/workers.md', 'utf8')
      .match(/^(kubectl|murmur) .*192\.0\.2\.7\S*/gm)!
      .map((line) => line.replace('192.0.2.7', '127.0.0.1').replace('4004', port).split(' ').slice(1));
    await murmur('worker', 'revoke', 'digits', 'desktop');
    start('kubectl', forward!);
    await murmur(...invite!);
    start(process.execPath, [MAIN, 'worker', 'run', 'desktop.json']);
    await eventually('it to work', 120, async () => /desktop +working/.test((await murmur('worker', 'list')).stdout));
  });
});
