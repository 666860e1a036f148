import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { patient } from '../time-limits.ts';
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
  await folder.run('npx', 'murmur', 'down');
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

  it('starts a fleet that learns, and predicts', async () => {
    const state = JSON.parse(await murmur('up', '-o', 'json'));
    expect(state).toMatchObject({ verdict: 'converged', models: [{ name: 'digits', converged: true }] });
    expect(await murmur('predict', 'digits', '--file', 'samples/seven.json')).toMatch(/^1 +7 /m);
  });

  it('trains on a table, and beats the baseline', async () => {
    const trained = await murmur('train', `${installed}/samples/customers.csv`, '--label', 'churn');
    expect(trained).toMatch(/always "no"\n +accuracy +0\.[89]\d+ +0\.700\n/);
  });

  it('includes a library with which the example in docs/guides/users.md works', async () => {
    const fleet = await read(`${installed}/manifests/validator.yaml`);
    await writeFile(join(folder.path, 'fleet.yaml'), fleet.replace(/^ {4}classes: 10$/m, '$&\n    users: {}'));
    await murmur('up', '--manifest', 'fleet.yaml');
    await murmur('user', 'invite', 'digits', '--out', 'jane.json', '--name', 'jane');
    const rows = gunzipSync(await readFile(join(folder.path, installed, 'data', 'digits.csv.gz'))).toString();
    await writeFile(join(folder.path, 'mine.csv'), rows.split('\n').slice(0, 60).join('\n'));
    const [, example = ''] = /^```ts\n(.*?)^```$/ms.exec(await read(`${installed}/docs/guides/users.md`)) ?? [];
    await compile('example', example);
    expect(await folder.printed(process.execPath, 'example.mjs')).toMatch(
      /^(flock-\d 60 (true|false) undefined\n){3}$/,
    );
  });

  it('exports all types that are used in the signatures of the library', async () => {
    const types = (...path: readonly string[]) => read(join(installed, 'dist', ...path));
    const entry = await types('client', 'user', 'library.d.ts');
    const files = [...entry.matchAll(/^export \* from '\.\/(.*)\.[jt]s'/gm)].map(([, name]) => name);
    const texts = await Promise.all([
      ...[...files, 'connect'].map((name) => types('client', 'user', `${name}.d.ts`)),
      ...['errors', 'protocol', 'rows', 'seal'].map((name) => types('ml', 'user-protocol', `${name}.d.ts`)),
    ]);
    const names = texts
      .flatMap((text) => [...text.matchAll(/^import (?:type )?\{([^}]*)\} from '\.\.\//gm)])
      .flatMap(([, list = '']) => list.split(',').map((name) => name.replace(/^\s*type\s+/, '').trim()));
    expect(names).toContain('Overlay');
    await compile('types', `import type { ${[...new Set(names)].join(', ')} } from 'murmuration/user';\n`);
  });
});

/** Compiles `<name>.mts` with strict settings, including the types of the package. */
async function compile(name: string, text: string): Promise<void> {
  const compilerOptions = { strict: true, skipLibCheck: false, module: 'nodenext', target: 'es2024', types: ['node'] };
  await writeFile(join(folder.path, `${name}.mts`), text);
  await writeFile(join(folder.path, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: [`${name}.mts`] }));
  const { code, out } = await folder.run(join(root, 'node_modules', '.bin', 'tsc'), '-p', '.');
  expect(out).toBe('');
  expect(code).toBe(0);
}
