import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

/** Messages and charts of releases up to 0.3.0 name these pages, which now point to their new place. */
const POINTERS = ['cli', 'contracts', 'gpu', 'install', 'ui', 'users'].map((name) => `docs/${name}.md`);

const read = (file: string): string => readFileSync(file, 'utf8');
const pages = new Map(
  globSync(['*.md', 'contracts/*.md', '{.github,bench,charts,data,docs,samples,src,test,tools}/**/*.md']).map(
    (page) => [page, read(page).replace(/^ *```.*?^ *```$/gms, '')],
  ),
);

/** The relative links of a page, as paths from the root with their anchors. */
const linksOf = (page: string): readonly string[] =>
  [...(pages.get(page) ?? '').matchAll(/\]\(([^):\s]+)\)/g)].map(([, link = '']) =>
    link.startsWith('#') ? page + link : join(dirname(page), link),
  );

/** The anchors that GitHub gives to the headings of a page. */
const anchorsOf = (page: string): readonly string[] =>
  [...(pages.get(page) ?? '').matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

function isBroken(link: string): boolean {
  const [file = '', anchor] = link.split('#');
  return !existsSync(file) || POINTERS.includes(file) || (anchor !== undefined && !anchorsOf(file).includes(anchor));
}

const brokenIn = (files: Iterable<string>, links: (file: string) => readonly string[]): readonly string[] =>
  [...files].flatMap((file) =>
    links(file)
      .filter(isBroken)
      .map((link) => `${file}: ${link}`),
  );

it('has a file and a heading for every relative link', () => {
  expect(brokenIn(pages.keys(), linksOf)).toEqual([]);
});

it('has every page that the sources, charts, manifests and tools name', () => {
  const files = globSync('{src,charts,manifests,samples,tools}/**/*.{ts,yaml,json,txt,tpl,sh}');
  expect(brokenIn(files, (file) => read(file).match(/(?<![\w/])docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [])).toEqual([]);
});

it('has every file that the page on the architecture names', () => {
  const named = (page: string) => read(page).match(/(?<=`)(src|test|docs)\/[^`]+/g) ?? [];
  expect(brokenIn(['docs/architecture.md'], named)).toEqual([]);
});

it('leads from the index to every page but the pointers', () => {
  const reached = new Set(['docs/index.md']);
  for (const page of reached) {
    if (page.startsWith('docs/')) for (const link of linksOf(page)) reached.add(link.replace(/#.*/, ''));
  }
  expect([...pages.keys()].filter((page) => page.startsWith('docs/') && !reached.has(page)).sort()).toEqual(POINTERS);
});
