/** The sidebar, made from docs/index.md: each section is a group, and each link in it is an entry with the title of its page. */
import { globSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { linkedFrom, titleOf } from './markdown.ts';
import { routeOf } from './pages.ts';

const INDEX = 'docs/index.md';
const DECISIONS = 'docs/adr/README.md';

export interface Entry {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: readonly Entry[];
}

/**
 * The sidebars for the repository at `root`, by the beginning of the addresses that show them.
 * An overview, such as market/index.md or kinds.md beside kinds/, brings the pages of its folder that it links to.
 * @throws if a page of docs/ is in no sidebar
 */
export function sidebarsOf(root: string): Readonly<Record<'/' | '/adr/', readonly Entry[]>> {
  const read = (page: string): string => readFileSync(posix.join(root, page), 'utf8');
  const pagesIn = (page: string, text: string) => linkedFrom(page, text).filter((path) => path.endsWith('.md'));
  const listed = new Set([INDEX]);

  function leaf(page: string): Entry {
    listed.add(page);
    return { text: titleOf(read(page)) ?? page, link: routeOf(page) };
  }

  function branch(page: string): Entry {
    const folder = page.replace(/(\/index|\/README)?\.md$/, '/');
    const items = pagesIn(page, read(page)).filter((path) => path.startsWith(folder) && path !== page);
    return items.length === 0 ? leaf(page) : { ...leaf(page), collapsed: true, items: items.map(leaf) };
  }

  const [, ...sections] = read(INDEX).split(/^## /m);
  const manual = sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    collapsed: true,
    // The decisions have a sidebar of their own, since every page carries all entries of its sidebar.
    items: pagesIn(INDEX, section).map((page) => (page === DECISIONS ? leaf(page) : branch(page))),
  }));
  const decisions = [
    { text: 'Back to the manual', link: '/' },
    { ...branch(DECISIONS), collapsed: false },
  ];

  const missing = globSync('docs/**/*.md', { cwd: root })
    .filter((page) => !listed.has(page) && !read(page).startsWith('Moved to '))
    .map((page) => `${page} is missing from the sidebar. Link to it in ${INDEX}, or in the overview of its folder.`);
  if (missing.length > 0) throw new Error(missing.join('\n'));
  return { '/': manual, '/adr/': decisions };
}
