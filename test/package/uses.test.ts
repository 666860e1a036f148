/** The uses of the installed package that take too long for install.test.ts. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { patient } from '../time-limits.ts';
import { Folder, root } from './folder.ts';

/** Folder of the installed package. */
const installed = 'node_modules/murmuration';

let folder: Folder;
const read = (file: string): Promise<string> => readFile(join(folder.path, file), 'utf8');
const murmur = (...words: readonly string[]): Promise<string> => folder.printed('npx', 'murmur', ...words);

beforeAll(async () => {
  folder = await Folder.make();
  await folder.install(`git+file://${root}`);
  await murmur('up');
}, patient(1_200_000));
afterAll(async () => {
  await folder.run('npx', 'murmur', 'down', '--yes');
  await folder[Symbol.asyncDispose]();
});

describe('the installed package', () => {
  it('trains on a table, and beats the baseline', async () => {
    const trained = await murmur('train', `${installed}/samples/customers.csv`, '--label', 'churn');
    expect(trained).toMatch(/always "no"\n +accuracy +0\.[89]\d+ +0\.\d+ to 0\.\d+ +0\.700\n/);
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
