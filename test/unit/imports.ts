/** The files of the repository and the imports of src, for the tests of its structure. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, dirname, join, normalize, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../../', import.meta.url));
export const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
  maxBuffer: 64 * 1024 * 1024,
})
  .split('\0')
  .filter((file) => file !== '');
export const sources = files.filter((file) => file.startsWith('src/') && file.endsWith('.ts'));

/** The folders of src that hold modules. All others are programs, each of which is a module. */
export const GROUPS = ['lib', 'network', 'ml', 'market'] as const;

/** The folder of the module that a source file belongs to: `src/ml/data` for `src/ml/data/sources/url.ts`. */
export function moduleFolderOf(file: string): string {
  const parts = file.split('/');
  return parts.slice(0, GROUPS.some((group) => group === parts[1]) ? 3 : 2).join('/');
}

/** The name of that module: `data`. */
export const moduleOf = (file: string): string => basename(moduleFolderOf(file));

/** The text of a file; empty where it was deleted and that is not committed yet. */
export function read(file: string): string {
  try {
    return readFileSync(join(root, file), 'utf8');
  } catch {
    return '';
  }
}

interface Import {
  readonly from: string;
  readonly to: string;
}

/** Relative imports of a file, `import()` and re-exports included, as paths from the root. */
export function importsOf(file: string, text: string): readonly Import[] {
  const named = /(?:\bfrom|\bimport)\s*\(?\s*['"](\.{1,2}\/[^'"]+)['"]/g;
  return [...text.matchAll(named)].map((match) => ({
    from: file,
    to: normalize(join(dirname(file), match[1] ?? ''))
      .split(sep)
      .join('/'),
  }));
}

export const imports = sources.flatMap((file) => importsOf(file, read(file)));
export const text = ({ from, to }: Import): string => `${from} imports ${to}`;
