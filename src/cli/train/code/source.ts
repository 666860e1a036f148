/** Tells code from data, and refuses the flags that do not fit what was given. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { CommandError, failed, fileReason, usageError } from '../../../client/errors.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { errorCode } from '../../../lib/disk/index.ts';

/** A Python script or a Flower app on this machine. */
export interface CodeSource {
  readonly kind: 'script' | 'flower';
  /** The absolute path of the folder that is sent. */
  readonly folder: string;
  /** What runs, relative to that folder. */
  readonly entry: string;
  /** The name of the script, or of the app's folder. */
  readonly file: string;
}

const FLOWER_TABLE = /^[ \t]*\[[ \t]*tool\.flwr[ \t]*[.\]]/m;

const FLAGS_OF_CODE = [
  ...['--rounds', '--config', '--runtime', '--local-steps', '--processes'],
  ...['--round-timeout', '--loss', '--ignore-strategy', '--python'],
  ...['--best', '--node-config', '--root', '--validators', '--privacy', '--bits', '--asynchronous'],
];
const COMMON_FLAGS = [
  ...['--name', '--dry-run', '--yes', '--no-gate', '--network', '--embedded', '--timeout'],
  ...['--output', '--namespace', '--kubeconfig', '--context', '--debug'],
];

/** @returns undefined if the path is data @throws CommandError if a script cannot be read */
export async function findCode(file: string, workingFolder: string): Promise<CodeSource | undefined> {
  const path = resolve(workingFolder, file);
  const name = basename(path);
  if (name.endsWith('.ipynb'))
    throw usageError(
      `${name} is a notebook, which cannot be trained.`,
      'Export it as a Python script, remove the lines that begin with % or ! in the notebook, and name the .py file.',
    );
  if (name.endsWith('.py') && !file.includes('://')) {
    const found = await stat(path).catch((error: unknown) => {
      throw failed(`${path} cannot be read: ${fileReason(error)}.`, 'Check its name and permissions.');
    });
    // Python would take a name that begins with a dash for a flag.
    const entry = name.startsWith('-') ? `./${name}` : name;
    if (found.isFile()) return { kind: 'script', folder: dirname(path), entry, file: name };
  }
  const project = await readFile(join(path, 'pyproject.toml'), 'utf8').catch((error: unknown) => {
    // The command goes on to read the path as data, and then says what is wrong with it.
    if (errorCode(error) === undefined) throw error;
    return '';
  });
  return FLOWER_TABLE.test(project) ? { kind: 'flower', folder: path, entry: '.', file: name } : undefined;
}

/** @param given the long names of the flags on the command line @throws CommandError for one that would have no effect */
export function checkFlagsFit(source: CodeSource | undefined, given: readonly string[]): void {
  if (source === undefined) {
    const ofCode = given.find((flag) => FLAGS_OF_CODE.includes(flag));
    if (ofCode === undefined) return;
    throw usageError(
      `${ofCode} is for a Python script or a Flower app, and not for data.`,
      ofCode === '--privacy'
        ? 'For data, write a Model with learning.privacy and public rows in data.source. Apply it, or pass it to murmur network invite with --model.'
        : 'Leave it out, or name a .py file or a folder whose pyproject.toml has [tool.flwr].',
    );
  }
  const ofData = given.find((flag) => !FLAGS_OF_CODE.includes(flag) && !COMMON_FLAGS.includes(flag));
  if (ofData !== undefined)
    throw usageError(
      `${ofData} cannot be used with code, which has its own model and rows.`,
      'Leave it out. To pass a setting to the code, use --config NAME=VALUE.',
    );
  checkFlagsOfKind(source, given);
}

/** @throws CommandError for a flag that is only for scripts, or only for Flower apps, or that contradicts another one */
export function checkFlagsOfKind(source: CodeSource, given: readonly string[]): void {
  if (source.kind === 'script' && given.includes('--ignore-strategy'))
    throw usageError('--ignore-strategy is for Flower apps, and a script has no strategy.', 'Leave it out.');
  if (source.kind === 'flower' && given.includes('--privacy'))
    throw usageError(
      '--privacy is for PyTorch scripts. A Flower app takes its own steps, which validators cannot count.',
      'Leave it out, or write a loop with murmuration.private.',
    );
  const againstPrivacy = ['--processes', '--asynchronous'].find((flag) => given.includes(flag));
  if (againstPrivacy !== undefined && given.includes('--privacy'))
    throw usageError(`${againstPrivacy} cannot be used with --privacy.`, 'Leave out one of them.');
  if (source.kind === 'flower' && given.includes('--processes'))
    throw usageError('--processes is for scripts. A Flower app runs in one process.', 'Leave it out.');
  if (source.kind === 'flower' && given.includes('--root'))
    throw usageError('--root is for scripts. The root of a Flower app is its folder.', 'Leave it out.');
  if (source.kind === 'flower' && given.includes('--local-steps'))
    throw usageError(
      '--local-steps is for scripts. A Flower app decides itself how long a round is.',
      'Leave it out. To change the run config of the app, use --config NAME=VALUE.',
    );
}

/** @param words those after the name of the file @throws CommandError unless there are none, or a script gets them */
export function checkArgumentsFit(source: CodeSource | undefined, words: readonly string[]): void {
  if (words.length === 0 || source?.kind === 'script') return;
  throw usageError(
    `${printable(words[0] ?? '')} is one argument too many: only a Python script takes arguments.`,
    source === undefined
      ? 'Name one file or folder. Put a name with spaces in quotes.'
      : 'To change the run config of the app, use --config NAME=VALUE.',
  );
}

/**
 * A folder is read as data, since one of images may hold a script too. If that is refused, the user has probably meant the script.
 * @throws the error, with that advice if the folder has a script
 */
export async function pointToScript(error: unknown, folder: string, workingFolder: string): Promise<never> {
  if (!(error instanceof CommandError)) throw error;
  const names = await readdir(resolve(workingFolder, folder)).catch((): string[] => []);
  const script = names.includes('train.py') ? 'train.py' : names.find((name) => name.endsWith('.py'));
  if (script === undefined) throw error;
  const advice = `To train with a script instead, name it: murmur train ${printable(quoted(join(folder, script)))}`;
  throw new CommandError(error.kind, error.message, error.fix === undefined ? advice : `${error.fix}\n     ${advice}`);
}
