/** The flags of `train` that say which rows are held out. */
import { constants } from 'node:fs';
import { copyFile, mkdir, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { type SplitWay, splitWayOf } from '../../api/index.ts';
import { fileReason, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';

/** The endings by which tables are found in a folder. Their format is detected from the content. */
const TABLE_ENDING = /\.((csv|tsv|txt|jsonl)(\.gz)?|parquet|xlsx)$/i;

export interface HeldOutFlags {
  readonly group?: string;
  readonly time?: string;
  readonly testFile?: string;
  /** False with --no-given-sets. */
  readonly givenSets?: boolean;
  /** False with --no-find-groups. */
  readonly findGroups?: boolean;
}

/** The way that the flags ask for, if any. */
export const wayOfFlags = ({ group, time, testFile }: HeldOutFlags): SplitWay | undefined =>
  splitWayOf({ group, time, given: testFile !== undefined });

/** The fields of `data.split` for a way. */
export const splitFieldsOf = (way: SplitWay | undefined): object =>
  way === undefined ? {} : { [way.kind]: way.column ?? true };

/** What is held out, as in "The Model holds out ...". */
export function heldOutText(way: SplitWay | undefined): string {
  if (way === undefined) return 'random rows';
  if (way.kind === 'given') return 'the rows of a test file or folder';
  return printable(way.kind === 'group' ? `whole groups of ${way.column}` : `the newest rows by ${way.column}`);
}

/** Whether a Model that splits in this way can go on with these flags. */
export function fitsFlags(way: SplitWay | undefined, flags: HeldOutFlags): boolean {
  const wanted = wayOfFlags(flags);
  if (wanted === undefined)
    return way === undefined || (way.kind === 'given' ? flags.givenSets : flags.findGroups) !== false;
  return wanted.kind === way?.kind && wanted.column?.toLowerCase() === way.column?.toLowerCase();
}

/**
 * With --test-file, copies both files into a temporary folder as `train` and `test`, so that they are read and sent like a data set that
 * comes with its sets. `use` gets the path of the data.
 * @throws CommandError
 */
export async function withTestFile<T>(
  { file, testFile }: HeldOutFlags & { readonly file: string },
  workingFolder: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  if (testFile === undefined) return use(file);
  const temporary = await mkdtemp(join(tmpdir(), 'murmur-sets-'));
  try {
    const folder = join(temporary, `${basename(file).slice(0, 60)}+${basename(testFile).slice(0, 60)}`);
    await mkdir(folder);
    await copyTable(resolve(workingFolder, file), join(folder, 'train'));
    await copyTable(resolve(workingFolder, testFile), join(folder, 'test'));
    return await use(folder);
  } finally {
    await rm(temporary, { recursive: true, force: true });
  }
}

async function copyTable(from: string, stem: string): Promise<void> {
  const unreadable = (error: unknown): never => {
    throw usageError(
      `${from} cannot be copied: ${fileReason(error)}.`,
      `Check its name, and the space in ${tmpdir()}.`,
    );
  };
  if (!(await stat(from).catch(unreadable)).isFile() || /\.(zip|tar|tgz|tar\.gz|np[yz])$/i.test(from))
    throw usageError(
      `--test-file takes two single tables, and ${basename(from)} is none.`,
      'Put the files into one folder, in the folders train and test, and give that without --test-file.',
    );
  await copyFile(from, stem + (TABLE_ENDING.exec(from)?.[0] ?? '.csv'), constants.COPYFILE_FICLONE).catch(unreadable);
}
