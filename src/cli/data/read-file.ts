/** Opens a data file as the flags of `data` and `train` describe it. */
import { type FileHandle, open, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, resolve } from 'node:path';
import { MAX_ENCODED_FEATURES, OwnReading, TrainingSpec } from '../../api/index.ts';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import {
  DataError,
  type DataFile,
  DEFAULT_DATA_LIMITS,
  notData,
  type ReadContext,
  Refusal,
  type SafeText,
  type TableSpec,
} from '../../ml/data/index.ts';
import type { Io } from '../io.ts';
import { CHAT_MODEL } from './conversations.ts';
import { storedName } from './describe.ts';
import { ENGLISH_BASES } from './texts/bases.ts';

export interface ReadingFlags {
  readonly file: string;
  readonly label?: string;
  readonly task?: TableSpec['task'];
  readonly base?: string;
  readonly classes?: number;
  readonly format?: TableSpec['format'];
  readonly text?: readonly string[];
  readonly labels?: string;
  readonly ignore?: readonly string[];
  readonly keep?: readonly string[];
  readonly categories?: readonly string[];
  readonly words?: readonly string[];
  readonly missing?: 'refuse' | 'drop' | 'fill';
  readonly columnEncoding?: TableSpec['columnEncoding'];
  readonly missingValues?: readonly string[];
  /** `decimal=comma` and the like. */
  readonly dialect?: readonly string[];
  /** What `mappingOf` has made of the flags. `specOf` passes it on as `mapping`. */
  readonly ownMapping?: OwnReading['mapping'];
}

/** A spec with `data.text` is valid only with an encoder. */
const TEXT_ARCHITECTURE = { pretrained: { hub: ENGLISH_BASES.usual.hub } };

/** @throws CommandError for an unknown field, which validation would drop */
export function dialectOf(pairs: readonly string[] | undefined): object | undefined {
  const dialect = pairs && Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s, 2)));
  const fields = Object.keys(OwnReading.shape.dialect.unwrap().shape);
  const wrong = pairs?.find((pair) => !fields.some((field) => pair.startsWith(`${field}=`)));
  if (wrong === undefined) return dialect;
  throw usageError(`A dialect cannot have ${wrong}.`, `Give field=value, for the fields ${fields.join(', ')}.`);
}

/** Builds the data spec from the flags, and validates it as the API server validates a Model. */
export function specOf(flags: ReadingFlags): TableSpec {
  const { task, label, classes, format = 'auto', labels, ignore, categories, missing, missingValues, text } = flags;
  if (flags.words !== undefined && (text ?? flags.base) !== undefined)
    throw usageError(
      '--words is for a model of a table, and --text and --base for a pretrained one.',
      'Choose one way.',
    );
  if (flags.words !== undefined && flags.columnEncoding === 'basic')
    throw usageError('--column-encoding basic has no words.', 'Leave out that flag, or --words.');
  const dialect = dialectOf(flags.dialect);
  const source = { claim: { claimName: 'data', path: 'data' } };
  const given = {
    text,
    label,
    format,
    ignore,
    keep: flags.keep,
    categories,
    missing,
    missingValues,
    dialect,
    words: flags.words,
    columnEncoding: flags.columnEncoding ?? (flags.words && 'extended'),
  };
  const parsed = TrainingSpec.safeParse({
    task,
    architecture:
      task === 'generation' ? { pretrained: { hub: CHAT_MODEL, lora: { rank: 8 } } } : text && TEXT_ARCHITECTURE,
    data: { ...given, source, classes, labels: labels && { file: storedName(basename(labels)) } },
  });
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw usageError(
      `${issue?.path.join('.')}: ${issue?.message}.`,
      'See murmur data --help and kubectl explain model.spec.data',
    );
  }
  const { source: _, split: __, partition: ___, schema: ____, ...spec } = parsed.data.data;
  return { ...spec, task, ...(flags.ownMapping && { mapping: flags.ownMapping }) };
}

/** For data that cannot get the encoding that --column-encoding or --words asks for. */
export const notExtended = ({ words }: ReadingFlags): Error =>
  usageError(
    `${words ? '--words' : '--column-encoding extended'} is for tables of up to ${MAX_ENCODED_FEATURES} features.`,
    'Leave it out.',
  );

/** Lists each problem on a line of its own. */
function refused(error: DataError, { own }: TableSpec): Error {
  if (!(error instanceof Refusal) || error.problems.length === 0) return failed(error.message);
  return failed(
    [error.summary, ...error.problems.map((problem) => `- ${problem}`)].join('\n'),
    `To try a field of data here, use its flag, such as --missing drop.${own ? ' For this file alone, use --own-dialect and --own-label.' : ''}`,
  );
}

/** Opens the files for `read`, and closes them. @throws CommandError that says why a file is invalid */
export async function withFile<T>(
  { file, spec, labels }: { readonly file: string; readonly spec: TableSpec; readonly labels?: string | undefined },
  io: Io,
  read: (data: DataFile, name: SafeText, spec: TableSpec, context: ReadContext) => Promise<T>,
): Promise<T> {
  const opened: FileHandle[] = [];
  const stored = async (name: string): Promise<Exclude<DataFile, { readonly records: unknown }>> => {
    const place = resolve(io.folder, name);
    try {
      if ((await stat(place)).isDirectory()) return { folder: place };
      const handle = await open(place);
      opened.push(handle);
      return { descriptor: handle.fd, size: (await handle.stat()).size };
    } catch (error) {
      throw usageError(
        `The file ${name} cannot be read: ${fileReason(error)}.`,
        'Give a table, arrays, or images in folders.',
      );
    }
  };
  try {
    const records = await stored(file);
    const whole = labels === undefined ? records : { records, labels: await stored(labels) };
    return await read(whole, notData(basename(file)), spec, { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() });
  } catch (error) {
    if (error instanceof DataError) throw refused(error, spec);
    throw error;
  } finally {
    for (const handle of opened) await handle.close();
  }
}
