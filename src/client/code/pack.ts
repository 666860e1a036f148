/** Packs a folder of code as a zip whose bytes depend only on the paths, contents and executable bits of its files. */
import { readFile, realpath, stat } from 'node:fs/promises';
import { CommandError, failed, fileReason, usageError } from '../errors.ts';
import { bytes, count } from '../numbers.ts';
import { MAX_CODE_BYTES, MAX_CODE_FILES } from './limits.ts';
import { type CodeFile, type LeftOut, listFiles } from './list-files.ts';
import { whyByContent } from './never-sent.ts';

export interface PackedCode {
  readonly bytes: Uint8Array;
  /** Paths in the archive, sorted. */
  readonly files: readonly string[];
  readonly leftOut: readonly LeftOut[];
}

/** Zip stores local time, so this gives the same bytes in every time zone. */
const FILE_DATE = new Date(1980, 0, 2);
/** The number by which a zip says that the attributes of a file are a Unix mode. */
const UNIX = 3;
/** How many files or folders a refusal names. */
const MAX_NAMED = 3;
const HOW_TO_SHRINK =
  'Name what the code does not need in a file .murmurationignore in that folder, as in .gitignore. ' +
  'Keep data outside the folder, and let the code read them from there.';

/** Packs a folder without virtual environments, caches, secrets and ignored files. @throws CommandError */
export async function packCode(path: string): Promise<PackedCode> {
  try {
    return await pack(path);
  } catch (error) {
    if (error instanceof CommandError || !(error instanceof Error && 'syscall' in error)) throw error;
    const file = (error as NodeJS.ErrnoException).path ?? path;
    throw failed(
      `Could not read ${file}: ${fileReason(error)}.`,
      'Check the path and its permissions. To leave a file out, name it in .murmurationignore.',
    );
  }
}

async function pack(folder: string): Promise<PackedCode> {
  const root = await realpath(folder);
  if (!(await stat(root)).isDirectory()) throw usageError(`${folder} is not a folder.`, 'Name the folder of the code.');
  const { files, leftOut } = listFiles(root);
  checkLimits(folder, files);
  const contents: (CodeFile & { readonly content: Buffer })[] = [];
  for (const file of files.toSorted(byPath)) {
    const content = await readFile(file.location);
    const why = whyByContent(content);
    if (why === undefined) contents.push({ ...file, content, size: content.length });
    else leftOut.push({ path: file.path, why });
  }
  // A file may have grown since it was listed.
  checkLimits(folder, contents);
  if (contents.length === 0) {
    const [first] = leftOut.toSorted(byPath);
    const example = first === undefined ? '' : ` For example, ${first.path} is left out: ${first.why}.`;
    throw usageError(`${folder} has no files to send.${example}`, 'Name the folder of the code.');
  }
  return { bytes: await zipOf(contents), files: contents.map(({ path }) => path), leftOut: leftOut.toSorted(byPath) };
}

const byPath = (a: { readonly path: string }, b: { readonly path: string }): number => (a.path < b.path ? -1 : 1);

function checkLimits(folder: string, files: readonly CodeFile[]): void {
  if (files.length > MAX_CODE_FILES) {
    const [fullest] = [...Map.groupBy(files, topFolderOf)].toSorted(([, a], [, b]) => b.length - a.length);
    throw usageError(
      `${folder} has more than ${count(MAX_CODE_FILES)} files, which is the limit for code. Many are in ${fullest?.[0]}`,
      HOW_TO_SHRINK,
    );
  }
  const total = files.reduce((sum, { size }) => sum + size, 0);
  if (total <= MAX_CODE_BYTES) return;
  const largest = files
    .toSorted((a, b) => b.size - a.size)
    .slice(0, MAX_NAMED)
    .map(({ path, size }) => `${path} (${bytes(size)})`);
  throw usageError(
    `${folder} has ${bytes(total)}, and the limit for code is ${bytes(MAX_CODE_BYTES)}. Its largest files are ${largest.join(', ')}.`,
    HOW_TO_SHRINK,
  );
}

const topFolderOf = ({ path }: CodeFile): string => path.slice(0, path.indexOf('/') + 1) || './';

/** Nothing is compressed, since the output of a compressor can change between its versions. */
async function zipOf(files: readonly (CodeFile & { readonly content: Buffer })[]): Promise<Uint8Array> {
  const { Zip, ZipPassThrough } = await import('fflate');
  const parts: Uint8Array[] = [];
  const zip = new Zip((error, part) => {
    if (error !== null) throw error;
    parts.push(part);
  });
  for (const { path, content, isExecutable } of files) {
    const mode = isExecutable ? 0o100755 : 0o100644;
    const entry = Object.assign(new ZipPassThrough(path), { mtime: FILE_DATE, os: UNIX, attrs: mode * 2 ** 16 });
    zip.add(entry);
    entry.push(content, true);
  }
  zip.end();
  return Buffer.concat(parts);
}
