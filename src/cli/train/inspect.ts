/** Reads the file of `train`, and says what it has in the terms of the command line. */
import type { SplitWay, TrainingSpec } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { quoted } from '../../client/repeated-flags.ts';
import { defined } from '../../lib/base/index.ts';
import {
  DataError,
  type Inspection,
  numberingNote,
  type OnDataProgress,
  Refusal,
  type TableSpec,
  tableSpecOf,
} from '../../ml/data/index.ts';
import { notExtended, type ReadingFlags, specOf, withFile } from '../data/read-file.ts';
import { withSplitFlags } from '../data/split-flags.ts';
import type { Io } from '../io.ts';
import type { HeldOutFlags } from './held-out.ts';
import { inspectSplit } from './inspect-split.ts';

/** Fewer leave no rows for testing and validation. */
const MIN_ROWS = 10;
const SHOWN_NAMES = 6;

export interface InspectFlags extends ReadingFlags, HeldOutFlags {}

/** Its `data` also has the fields that flags have set, but not `mapping`: to read the file again, add `flags.ownMapping`. */
export type FileInspection = Omit<Inspection, 'data'> & {
  readonly data: Partial<TableSpec>;
  readonly splitWay?: SplitWay | undefined;
  /** Whether no flag has named that way. */
  readonly isWayFound?: boolean;
};

interface InspectFileOptions {
  /** The spec of the Model that gets the file, if that exists. Flags replace its fields. */
  readonly earlier?: TrainingSpec | undefined;
  readonly onProgress?: OnDataProgress;
  /** Whether the Model is suggested for an invitation, which lists no codes. */
  readonly isForInvitation?: boolean;
}

/** @throws CommandError if the file cannot be learned from, its label is in doubt, or a column gives the label away */
export async function inspectFile(
  flags: InspectFlags,
  io: Io,
  { earlier, onProgress, isForInvitation }: InspectFileOptions = {},
): Promise<FileInspection> {
  const { task, format, columnEncoding = 'extended', mapping, ...fields } = specOf(flags);
  const ignore = fields.ignore && [...new Set([...(earlier?.data.ignore ?? []), ...fields.ignore])];
  const given = defined({ ...fields, ignore, format: format === 'auto' ? undefined : format });
  const spec = {
    ...(earlier ? tableSpecOf(earlier.data, earlier.task ?? 'classification') : { task, format, columnEncoding }),
    ...given,
    mapping,
  };
  const options = {
    spec,
    isPretrained: flags.base !== undefined,
    isSettled: earlier !== undefined,
    isForInvitation,
  };
  const watch: OnDataProgress = (progress) => {
    io.signal.throwIfAborted();
    onProgress?.(progress);
  };
  const found = await withFile({ ...flags, spec }, io, (data, name, _, context) =>
    inspectSplit({ data, name, flags, earlier }, options, { ...context, onProgress: watch }).catch((error: unknown) => {
      if (!(error instanceof DataError)) throw error;
      const lines = error instanceof Refusal ? [error.summary, ...error.problems] : [error.message];
      const advised = earlier === undefined ? lines : lines.map(forExistingModel);
      throw failed(advised.map(inFlags).join('\n- '));
    }),
  );
  const { rows, classes, leaks = [] } = found;
  const needsExtended = flags.columnEncoding === 'extended' || flags.words !== undefined;
  if (needsExtended && earlier === undefined && found.data.columnEncoding === undefined) throw notExtended(flags);
  // A long text is split into many rows.
  if (rows < MIN_ROWS && found.kind !== 'conversations')
    throw failed(
      `${flags.file} has only ${plural(rows, 'usable row')}.`,
      `Training and testing need at least ${MIN_ROWS}.`,
    );
  if (classes.length === 1)
    throw failed(
      printable(`${flags.file} has only the class ${classes[0]}.`),
      'Add rows of other classes, or set --label to another column.',
    );
  if (leaks.length > 0) {
    const flag = (name: string, before: readonly string[] = []) =>
      printable(`${name} ${quoted([...before, ...leaks].join(','))}`);
    throw usageError(
      printable(
        `The label ${found.data.label} can be read off ${leaks.join(' and ')}, so a model would learn nothing else.`,
      ),
      `Use ${flag('--ignore', flags.ignore)}. If that is known when you predict, use ${flag('--keep', flags.keep)}.`,
    );
  }
  // The line of the task names the classes, and users of these commands never see their numbers.
  const numbering = numberingNote(classes);
  const notes = found.notes.filter((note) => note !== numbering).map(inFlags);
  const isBasic = earlier === undefined && found.kind === 'table' && columnEncoding === 'basic';
  return { ...found, data: { ...given, ...found.data, ...(isBasic && { columnEncoding }) }, notes };
}

/** A Model that exists keeps the columns of its labels, texts, groups and times, so it refuses a flag that names another. */
const forExistingModel = (message: string): string =>
  message.replace(
    /Set data\.(label|text|words|split\.group|split\.time) to one of them\./,
    'The Model needs that column. Give it this name in the file, or train a new Model with another --name.',
  );

/** Replaces the fields of a Model in a message with the flags that set them. */
export const inFlags = (message: string): string =>
  withSplitFlags(printable(message))
    .replaceAll(/\bdata\.dialect\.(\w+)( to )?/g, (_, field, to) => `--dialect ${field}${to ? '=' : ''}`)
    .replaceAll('data.split.testRows', '--test-rows')
    .replaceAll('data.columnEncoding', '--column-encoding')
    .replaceAll('data.missingValues', '--missing-values')
    .replaceAll('such as [].', "such as ''.")
    .replaceAll(/\bdata\.(label|text|words|ignore|keep|categories|missing|classes|format)\b/g, '--$1')
    .replaceAll(/\b([Ss]et|with) task\b/g, '$1 --task');

/** `classification of churn (no, yes) from 7 columns`. */
export function taskText({ kind, task, data, classes, columns = [], shape = [] }: FileInspection): string {
  if (kind === 'conversations') return 'fine-tuning of a language model';
  const inputs = {
    table: plural(columns.length, 'column'),
    texts: `the text in ${columns.join(', ')}`,
    arrays: `arrays of ${shape.join(' x ')}`,
    images: 'images',
  }[kind];
  const names = classes.length > SHOWN_NAMES ? plural(classes.length, 'class', 'classes') : classes.join(', ');
  const label = data.label && `of ${/^\d+$/.test(data.label) ? 'column ' : ''}${data.label}`;
  return printable([task, label, names && `(${names})`, `from ${inputs}`].filter(Boolean).join(' '));
}
