import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BENCHMARKS } from '../../../bench/benchmarks.ts';

const ROOT = join(import.meta.dirname, '../../..');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

/** The first group of each match in the pages and in the help texts, with its file. */
function mentions(pattern: RegExp): readonly { readonly file: string; readonly name: string }[] {
  const files = globSync(['*.md', '{docs,charts,samples}/**/*.md', '{bench,test}/**/main.ts'], { cwd: ROOT });
  const found = files.flatMap((file) => [...read(file).matchAll(pattern)].map((match) => ({ file, name: match[1]! })));
  expect(found).not.toEqual([]);
  return found;
}

test('every `npm run` command in the docs is a script of package.json', () => {
  const { scripts } = JSON.parse(read('package.json'));
  expect(mentions(/npm run ([\w-]+(?::[\w-]+)?)/g).filter(({ name }) => !(name in scripts))).toEqual([]);
});

test('every benchmark that the docs start exists', () => {
  expect(mentions(/npm run bench -- ([a-z][\w-]*)/g).filter(({ name }) => !(name in BENCHMARKS))).toEqual([]);
});
