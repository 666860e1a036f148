import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { patient } from '../time-limits.ts';
import { readUnit } from '../unit/cli/systemd/read-unit.ts';
import { digitsHost } from '../unit/ml/learning/rounds/hosts.ts';
import { startLender } from '../unit/worker/lender.ts';
import { scriptedHost } from '../unit/worker/scripted-host.ts';
import { Folder, root } from './folder.ts';

/** Folder of the installed package. */
const installed = 'node_modules/murmuration';

let folder: Folder;
const read = (file: string): Promise<string> => readFile(join(folder.path, file), 'utf8');
const murmur = (...words: readonly string[]): Promise<string> => folder.printed('npx', 'murmur', ...words);

beforeAll(async () => {
  folder = await Folder.make();
  await folder.install(`git+file://${root}`);
}, patient(1_200_000));
afterAll(async () => {
  await folder.run('npx', 'murmur', 'down', '--yes');
  await folder[Symbol.asyncDispose]();
});

describe('the package, installed into an empty folder', () => {
  it('is compiled by npm when it comes from git', async () => {
    expect(await murmur('--version')).toMatch(/^\d+\.\d+\.\d+\n$/);
  });

  it('has all files that the program reads or its help refers to', async () => {
    const files = await readdir(join(folder.path, installed));
    expect(files).toEqual(expect.arrayContaining(['LICENSE', 'NOTICE', 'charts', 'data', 'manifests', 'samples']));
    expect(await read(join(installed, 'python/murmuration/__main__.py'))).not.toBe('');
    const help = await Promise.all([[], ['up'], ['status'], ['user']].map((words) => murmur('help', ...words)));
    const pages = new Set(help.join('\n').match(/\b(docs|manifests|samples)\/[\w./-]+\w/g));
    expect(pages.size).toBeGreaterThan(1);
    for (const page of pages) expect(await read(join(installed, page))).not.toBe('');
  });

  it('runs pretrained models with onnxruntime, and with WebAssembly once that is removed', async () => {
    const runtime = `./${installed}/dist/ml/learning/runtime`;
    const script = `
      const { chooseExecutor } = await import('${runtime}/executor.js');
      const { loadBackend } = await import('${runtime}/tensorflow/backend.js');
      console.log((await chooseExecutor(undefined, () => loadBackend(undefined, () => {}), () => {})).executor.name);`;
    const executor = () => folder.printed(process.execPath, '--input-type=module', '-e', script);
    expect(await executor()).toBe('onnxruntime\n');
    // The following tests run without it too.
    await rm(join(folder.path, 'node_modules', 'onnxruntime-node'), { recursive: true });
    expect(await executor()).toBe('wasm\n');
  });

  it('lends the computer, without a cluster', async () => {
    const { file, env, verdict } = await scriptedHost(await digitsHost());
    await startLender([file], { env, main: join(folder.path, installed, 'bin', 'murmur.js') }).says('Contributed');
    expect(await verdict()).toBe('passed');
  });

  it('writes a systemd unit that runs the installed program', async () => {
    await murmur('systemd');
    const { program, args } = readUnit(join(folder.path, 'murmuration.service'));
    expect(args[0]).toContain(join(installed, 'dist'));
    expect(await folder.printed(program, ...args, '--help')).toContain('Run an embedded cluster');
  });

  it('starts a fleet that learns, and predicts', async () => {
    const state = JSON.parse(await murmur('up', '-o', 'json'));
    expect(state).toMatchObject({ verdict: 'converged', models: [{ name: 'digits', converged: true }] });
    expect(await murmur('predict', 'digits', '--file', 'samples/seven.json')).toMatch(/^1 +7 /m);
  });
});
