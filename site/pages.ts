/** The files that the site is built from: all of docs/, and a page for each file or folder outside of it that a page links to. */
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { relink } from './markdown.ts';

/** Of a longer file, only the beginning is shown. */
const MOST_LINES = 10_000;
/** The files of a larger folder are named, but get no pages. */
const MOST_FILES = 40;
const LANGUAGES = new Set(['json', 'py', 'sh', 'toml', 'ts', 'yaml']);
const IMAGE = /\.(png|svg|jpg|gif|webp)$/;

/** The file of the site for a path of the repository. VitePress skips names that begin with a dot. */
function fileOf(path: string): string {
  const file = path.startsWith('docs/') ? path.slice('docs/'.length) : `repository/${path}`;
  return file.replace(/(^|\/)\./g, '$1_') + (path.endsWith('.md') || IMAGE.test(path) ? '' : '.md');
}

/** The address of a page in the sidebar. */
export const routeOf = (path: string): string => `/${fileOf(path).replace(/(index)?\.md$/, '')}`;

/** Decisions, protocols and files of the repository would push the manual out of the results. */
const isSearched = (path: string): boolean =>
  path === 'charts/murmuration/README.md' ||
  (/^docs\/.*\.md$/.test(path) && !/^docs\/(adr\/|index\.md|reference\/(.*protocols?|secure-sum)\.md)/.test(path));

function showFile(path: string, text: string): string {
  if (text.includes('\0')) return `# \`${path}\`\n\nThis file is no text. You find it in your checkout.\n`;
  const lines = text.trimEnd().split('\n');
  const extension = posix.extname(path).slice(1);
  const fence = '`'.repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map((ticks) => ticks.length)) + 1);
  return [
    `# \`${path}\`\n`,
    lines.length > MOST_LINES ? `These are the first ${MOST_LINES} of its ${lines.length} lines.\n` : '',
    fence + (LANGUAGES.has(extension) ? extension : 'text'),
    ...lines.slice(0, MOST_LINES),
    `${fence}\n`,
  ].join('\n');
}

function showFolder(root: string, path: string): string {
  const cwd = posix.join(root, path);
  const files = globSync('**', { cwd, exclude: ['**/node_modules', '**/__pycache__'] })
    .filter((file) => statSync(posix.join(cwd, file)).isFile())
    .sort();
  const item = (file: string): string =>
    files.length > MOST_FILES ? `- \`${file}\`` : `- [\`${file}\`](${encodeURI(`${posix.basename(path)}/${file}`)})`;
  return `# \`${path}/\`\n\n${files.map(item).join('\n')}\n`;
}

/**
 * The contents of the site's files by their names, for the repository at `root`.
 * @throws if a page links to a file that the repository does not have
 */
export function pagesOf(root: string): ReadonlyMap<string, string | Buffer> {
  const pages = new Map<string, string | Buffer>();
  const dead: string[] = [];
  // Grows while it is read.
  const paths = new Set(globSync('docs/**/*.md', { cwd: root }));
  for (const path of paths) {
    const bytes = statSync(posix.join(root, path)).isFile() ? readFileSync(posix.join(root, path)) : undefined;
    if (bytes !== undefined && IMAGE.test(path)) {
      pages.set(fileOf(path), bytes);
      continue;
    }
    const text =
      bytes !== undefined && !path.endsWith('.md')
        ? showFile(path, bytes.toString())
        : relink(path, bytes?.toString() ?? showFolder(root, path), (link) => {
            if (link.path.startsWith('..') || !existsSync(posix.join(root, link.path)))
              dead.push(`${path} links to ${link.path}, which is not in the repository.`);
            else paths.add(link.path);
            return `./${encodeURI(posix.relative(posix.dirname(fileOf(path)), fileOf(link.path)))}${link.anchor}`;
          });
    pages.set(fileOf(path), `---\nsearch: ${isSearched(path)}\n---\n${text}`);
  }
  if (dead.length > 0) throw new Error(dead.join('\n'));
  return pages;
}
