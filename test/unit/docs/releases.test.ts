import { existsSync, globSync, readFileSync } from 'node:fs';
import { matchesGlob } from 'node:path';
import { expect, it } from 'vitest';

/** The pages that may name old releases: those about releases and decisions, and the reference of formats and fields. */
const MAY_NAME_OLD_RELEASES: readonly string[] = [
  'docs/{upgrades,adr}/*.md',
  'docs/reference/{compatibility,contracts,kinds,metrics,protocols}.md',
  'docs/reference/kinds/*.md',
];

const read = (file: string): string => readFileSync(file, 'utf8');

const current: string = JSON.parse(read('package.json')).version;
/** The published releases, newest first. */
const published: readonly string[] = read('CHANGELOG.md').match(/(?<=^## \[)\d+\.\d+\.\d+/gm) ?? [];

const namesOldRelease = (line: string): boolean =>
  (line.match(/\d+(\.\d+)+/g) ?? []).some((version) => version !== current && published.includes(version));

it('has a page on upgrading to each release but the first', () => {
  const releases = [current, ...published.slice(0, -1)];
  expect(releases.filter((release) => !existsSync(`docs/upgrades/${release}.md`))).toEqual([]);
});

it('names old releases only on the pages that are about them', () => {
  const pages = globSync(['README.md', 'docs/**/*.md']).filter(
    (page) => !MAY_NAME_OLD_RELEASES.some((pattern) => matchesGlob(page, pattern)),
  );
  const mentions = pages.flatMap((page) =>
    read(page)
      .replace(/\[[^\]\n]*\]\([./]*(docs\/)?upgrades\/[^)]*\)/g, 'a link to the page of a release')
      .split('\n')
      .filter(namesOldRelease)
      .map((line) => `${page}: ${line}`),
  );
  expect(mentions).toEqual([]);
});
