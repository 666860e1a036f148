/** Chooses the files of a folder that are sent. It reads none of them, apart from the ignore files. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { type IgnoreRule, ignoringRule, parseIgnoreRules } from './ignore-rules.ts';
import { MAX_CODE_FILES, MAX_PATH_BYTES } from './limits.ts';
import { isOfEnvironment, VIRTUAL_ENVIRONMENT, whyByEntries, whyByName } from './never-sent.ts';

/** The second can take back rules of the first. */
const IGNORE_FILES = ['.gitignore', '.murmurationignore'];

export interface CodeFile {
  /** Path in the archive, with `/`. */
  readonly path: string;
  /** Where its content is on this machine. */
  readonly location: string;
  readonly size: number;
  readonly isExecutable: boolean;
}

export interface LeftOut {
  /** Relative to the folder. A folder stands for everything in it. */
  readonly path: string;
  readonly why: string;
}

export interface Listing {
  readonly files: CodeFile[];
  readonly leftOut: LeftOut[];
}

interface Walk extends Listing {
  readonly root: string;
  /** The names from the top of the repository to the root, to which rules of folders above the root apply. */
  readonly above: readonly string[];
  readonly links: string[];
}

/**
 * Lists a folder, and stops soon after it has found more than `MAX_CODE_FILES`.
 * @param root a path without symbolic links
 * @throws Error of the file system
 */
export function listFiles(root: string): Listing {
  const { above, rules } = rulesAbove(root);
  const walk: Walk = { root, above, files: [], leftOut: [], links: [] };
  visit(walk, [], rules);
  const plainFiles = [...walk.files];
  for (const link of walk.links) {
    if (walk.files.length > MAX_CODE_FILES) break;
    const why = follow(walk, link, plainFiles);
    if (why !== undefined) walk.leftOut.push({ path: link, why });
  }
  return walk;
}

function visit(walk: Walk, parents: readonly string[], inherited: readonly IgnoreRule[]): void {
  const folder = join(walk.root, ...parents);
  const entries = readdirSync(folder, { withFileTypes: true });
  const whyFolder = whyByEntries(entries.map(({ name }) => name));
  if (whyFolder !== undefined && parents.length > 0) {
    walk.leftOut.push({ path: parents.join('/'), why: whyFolder });
    return;
  }
  const rules = [...inherited, ...rulesIn(folder, walk.above.length + parents.length, walk.root)];
  for (const entry of entries) {
    if (walk.files.length > MAX_CODE_FILES) return;
    const names = [...parents, entry.name];
    const path = names.join('/');
    const location = join(folder, entry.name);
    const isFolder = entry.isDirectory() || (entry.isSymbolicLink() && leadsToFolder(location));
    const rule = ignoringRule(rules, [...walk.above, ...names], isFolder);
    const why =
      (whyFolder === VIRTUAL_ENVIRONMENT && isOfEnvironment(entry.name) ? whyFolder : undefined) ??
      whyByName(entry.name) ??
      (rule === undefined ? undefined : `named in ${rule.source}`) ??
      (isPortable(path) ? undefined : 'an archive cannot hold this name');
    if (why !== undefined) walk.leftOut.push({ path, why });
    else if (entry.isSymbolicLink()) walk.links.push(path);
    else if (entry.isDirectory()) visit(walk, names, rules);
    else if (entry.isFile()) {
      const { size, mode } = statSync(location);
      walk.files.push({ path, location, size, isExecutable: (mode & 0o100) !== 0 });
    } else walk.leftOut.push({ path, why: 'not a regular file' });
  }
}

const isPortable = (path: string): boolean =>
  !/^[a-z]:|[\\\p{Cc}\uFFFD]/iu.test(path) && Buffer.byteLength(path) <= MAX_PATH_BYTES;

/**
 * Adds a link as a copy of its target, if that is sent too. So no link can bring in what was left out.
 * @returns why the link is left out, if it is
 */
function follow(
  { root, files, leftOut, links }: Walk,
  link: string,
  plainFiles: readonly CodeFile[],
): string | undefined {
  if (!existsSync(join(root, link))) return 'a link that leads nowhere';
  const target = relative(root, realpathSync(join(root, link)))
    .split(sep)
    .join('/');
  if (target === '..' || target.startsWith('../')) return 'a link that leaves the folder';
  if (target === '' || link.startsWith(`${target}/`)) return 'a link to a folder that contains it';
  const isInTarget = (path: string): boolean => path === target || path.startsWith(`${target}/`);
  const throughLink = (path: string): string => link + path.slice(target.length);
  const copies = plainFiles.filter(({ path }) => isInTarget(path));
  if (copies.length === 0) return 'a link to something that is not sent';
  files.push(...copies.map((file) => ({ ...file, path: throughLink(file.path) })));
  for (const inner of links.filter(isInTarget)) {
    leftOut.push({ path: throughLink(inner), why: 'a link behind another link' });
  }
  return undefined;
}

const leadsToFolder = (link: string): boolean => existsSync(link) && statSync(link).isDirectory();

function rulesIn(folder: string, depth: number, root: string): readonly IgnoreRule[] {
  return IGNORE_FILES.map((name) => join(folder, name))
    .filter((file) => existsSync(file) && statSync(file).isFile())
    .flatMap((file) => parseIgnoreRules(readFileSync(file, 'utf8'), relative(root, file), depth));
}

/** The rules of the repository that contains the root. They do not apply if they ignore the root itself, which the user has chosen. */
function rulesAbove(root: string): { readonly above: readonly string[]; readonly rules: readonly IgnoreRule[] } {
  const none = { above: [], rules: [] };
  let top = root;
  while (!existsSync(join(top, '.git'))) {
    if (dirname(top) === top) return none;
    top = dirname(top);
  }
  const above = top === root ? [] : relative(top, root).split(sep);
  const rules: IgnoreRule[] = [];
  for (const depth of above.keys()) {
    rules.push(...rulesIn(join(top, ...above.slice(0, depth)), depth, root));
    if (ignoringRule(rules, above.slice(0, depth + 1), true) !== undefined) return none;
  }
  return { above, rules };
}
