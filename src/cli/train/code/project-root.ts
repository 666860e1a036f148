/** Finds the root of the project whose packages a script imports. */
import { existsSync } from 'node:fs';
import { glob, readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, relative, resolve, sep } from 'node:path';
import type { ModelCode } from '../../../api/index.ts';
import { packCode } from '../../../client/code/index.ts';
import { CommandError, usageError } from '../../../client/errors.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { earlierEntry } from './command.ts';
import type { CodeSource } from './source.ts';

const MARKS_OF_ROOT = ['pyproject.toml', 'setup.py', 'setup.cfg', '.git'];
const MAX_READ_FILES = 200;
const IMPORT = /^[ \t]*(?:from[ \t]+(\w+)[\w.]*[ \t]+import\b|import[ \t]+([\w., \t]+))/gm;

export interface RootOptions {
  /** The value of `--root`. */
  readonly given: string | undefined;
  readonly workingFolder: string;
  /** A Model keeps the root with which the same script has run. */
  readonly before?: ModelCode | undefined;
  readonly note?: (text: string) => void;
}

/** The source with the folder that is sent, in which the script also runs. @throws CommandError */
export async function withRoot(
  source: CodeSource,
  { given, workingFolder, before, note }: RootOptions,
): Promise<CodeSource> {
  if (source.kind !== 'script') return source;
  if (given !== undefined) {
    const root = resolve(workingFolder, given);
    if (isWithin(source.folder, root)) return below(source, root);
    throw usageError(`${source.file} is not in ${root}.`, 'Set --root to a folder above the script.');
  }
  const earlier = earlierEntry(source, before);
  const kept = ancestorsOf(source.folder).find((folder) => below(source, folder).entry === earlier);
  if (kept !== undefined) return below(source, kept);
  const modules = await modulesMissingIn(source.folder);
  for (const root of possibleRoots(source.folder, workingFolder))
    for (const folder of [root, join(root, 'src')])
      for (const name of modules)
        if (await hasModule(folder, name)) return (await canSend(root, name, note)) ? below(source, root) : source;
  return source;
}

/** The module may be installed too, so a root that is too large is no error. */
async function canSend(root: string, module: string, note: RootOptions['note']): Promise<boolean> {
  try {
    await packCode(root);
    return true;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    note?.(printable(`The module ${module} is not sent. ${error.message} ${error.fix ?? ''}`));
    return false;
  }
}

function below(source: CodeSource, root: string): CodeSource {
  const path = relative(root, source.folder).split(sep).join('/');
  if (path === '') return source;
  return { ...source, folder: root, entry: `${path.startsWith('-') ? './' : ''}${path}/${source.file}` };
}

const isWithin = (folder: string, root: string): boolean => ancestorsOf(folder).includes(root);

const ancestorsOf = (folder: string): readonly string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...ancestorsOf(dirname(folder))];

/** Nothing is sent that is above both the working folder and the nearest project, or that holds the home folder. */
function possibleRoots(folder: string, workingFolder: string): readonly string[] {
  const all = ancestorsOf(folder).filter((one) => !isWithin(homedir(), one));
  const project = all.findIndex((one) => MARKS_OF_ROOT.some((mark) => existsSync(join(one, mark))));
  return all.slice(1, 1 + (project >= 0 ? project : all.indexOf(workingFolder)));
}

/** The names of the modules that the files of a folder import, and that it does not have itself. */
async function modulesMissingIn(folder: string): Promise<readonly string[]> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('.py')).slice(0, MAX_READ_FILES);
  // Packing says what is wrong with a file that cannot be read.
  const texts = await Promise.all(files.map((name) => readFile(join(folder, name), 'utf8').catch(() => '')));
  const missing: string[] = [];
  for (const name of new Set(texts.flatMap(importsIn))) if (!(await hasModule(folder, name))) missing.push(name);
  return missing;
}

/** The first part of each absolute import. Pure. */
export const importsIn = (text: string): readonly string[] =>
  [...text.replace(/^\uFEFF/, '').matchAll(IMPORT)].flatMap(([, from, names = '']) =>
    from === undefined ? names.split(',').flatMap((one) => /\w+/.exec(one) ?? []) : from,
  );

async function hasModule(folder: string, name: string): Promise<boolean> {
  const found = await glob([`${name}.py`, `${name}/*.py`, `${name}/*/*.py`], { cwd: folder }).next();
  return found.done !== true;
}
