import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { describe, expect, it } from 'vitest';

type Packages = Readonly<Record<string, { readonly dev?: boolean }>>;

const { packagesToRun }: { packagesToRun: (packages: Packages, purpose?: string) => Packages } = createRequire(
  import.meta.url,
)('../../tools/needed.cjs');
const read = (name: string) => JSON.parse(readFileSync(new URL(`../../${name}`, import.meta.url), 'utf8'));
const needed = packagesToRun(read('package-lock.json').packages);

describe('the packages that make up installs', () => {
  it('are all dependencies except viem', () => {
    const missing = Object.keys(read('package.json').dependencies).filter((name) => !needed[`node_modules/${name}`]);
    expect(missing).toEqual(['viem']);
  });

  it('include nothing that only viem or development needs, but for the bundler', () => {
    const ofBundler = packagesToRun({ ...read('package-lock.json').packages, '': {} });
    const paths = Object.keys(needed).filter((path) => !(path in ofBundler));
    expect(paths.filter((path) => needed[path]?.dev || /\/(ox|typescript)$/.test(path))).toEqual([]);
  });

  it('come in two parts, of which the first has the bundler and not onnxruntime', () => {
    const [first, later] = ['first', 'later'].map((part) => packagesToRun(read('package-lock.json').packages, part));
    expect(Object.keys({ ...first, ...later }).sort()).toEqual(Object.keys(needed).sort());
    expect(first).toHaveProperty(['node_modules/rolldown']);
    expect(first).not.toHaveProperty(['node_modules/onnxruntime-node']);
  });

  it('include the copy of a package that Node finds first', () => {
    const found = packagesToRun({
      '': { dependencies: { a: '1' } },
      'node_modules/a': { dependencies: { b: '2' } },
      'node_modules/a/node_modules/b': { peerDependencies: { c: '1' } },
      'node_modules/b': {},
      'node_modules/c': {},
    } as Packages);
    expect(Object.keys(found)).toEqual(['', 'node_modules/a', 'node_modules/a/node_modules/b', 'node_modules/c']);
  });
});
