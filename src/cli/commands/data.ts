import { type FileHandle, open, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, resolve } from 'node:path';
import { OwnReading, TrainingSpec } from '../../api/index.ts';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import {
  asOwn,
  conversationFormOf,
  DataError,
  type DataFile,
  type Dataset,
  DEFAULT_DATA_LIMITS,
  misfitsOf,
  ownSpec,
  type RawExamples,
  type ReadContext,
  Refusal,
  readConversations,
  readExamples,
  readTable,
  suggestSchema,
  type TableSpec,
} from '../../data/index.ts';
import {
  baseFolder,
  CHAT_MODEL,
  conversationsText,
  decoderTextOf,
  summarizeConversations,
} from '../data/conversations.ts';
import { type DataSummary, specFor, storedName, summarize } from '../data/describe.ts';
import { summarizeTexts, type TextSummary } from '../data/describe-texts.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { readingText } from '../render/reading.ts';
import { yamlText } from '../render/yaml.ts';

/** Flags of `murmur data`. */
export interface DataFlags extends OutputFlags {
  readonly file: string;
  readonly label?: string;
  readonly task?: TableSpec['task'];
  readonly base?: string;
  readonly classes?: number;
  readonly format?: TableSpec['format'];
  readonly text?: readonly string[];
  readonly labels?: string;
  readonly ignore?: readonly string[];
  readonly categories?: readonly string[];
  readonly missing?: 'refuse' | 'drop' | 'fill';
  readonly missingValues?: readonly string[];
  /** `decimal=comma` and the like. */
  readonly dialect?: readonly string[];
  readonly own?: string;
  readonly ownLabel?: string;
  readonly ownDialect?: readonly string[];
  readonly schema?: boolean;
}

/** What the Model gets with --text: a small encoder of English sentences. */
const TEXT_ARCHITECTURE = { pretrained: { hub: 'sentence-transformers/all-MiniLM-L6-v2' } };

type Table = Dataset | RawExamples;
type Summary = DataSummary | TextSummary;

const summaryOf = async (table: Table, spec: TableSpec): Promise<Summary> =>
  'digests' in table ? summarizeTexts(table, spec) : summarize(table, spec);

/** Shows how validators will read a file, and what to write into the Model. */
export async function data(flags: DataFlags, io: Io): Promise<void> {
  if (await isForGeneration(flags, io)) return showConversations({ ...flags, task: 'generation' }, io);
  if (flags.base !== undefined)
    throw usageError('--base names a language model.', 'Set --task generation, or leave it out.');
  const spec = specOf(flags);
  const ownReading = ownReadingOf(flags);
  const shared = await readFile(flags.file, spec, io, flags.labels);
  try {
    if (flags.schema === true) return printSchema(shared, spec, flags, io);
    const reading = withName(await summaryOf(shared, spec), basename(flags.file));
    const size = await sizeOf(resolve(io.folder, flags.file));
    const model = {
      ...(spec.task === 'regression' ? { task: spec.task } : {}),
      ...(spec.text && { architecture: TEXT_ARCHITECTURE }),
      data: specFor(shared, spec, { name: basename(flags.file), size }),
    };
    const own =
      flags.own === undefined ? undefined : await readOwn(flags.own, { ...spec, own: ownReading }, shared, io);
    print({ reading, own, model, ownReading }, readingText, flags, io);
  } finally {
    shared.close();
  }
}

/** Flags that describe labels or columns mean a table. */
async function isForGeneration(flags: DataFlags, io: Io): Promise<boolean> {
  const { file, task, base, label, labels, classes, text, ignore, categories, missing, missingValues } = flags;
  if ((task ?? label ?? labels ?? classes ?? ignore ?? categories ?? missing ?? missingValues) !== undefined)
    return task === 'generation';
  if ((base ?? text) !== undefined) return base !== undefined;
  const spec = specOf(flags);
  return (await withFile({ file, spec }, io, conversationFormOf)) !== undefined;
}

async function showConversations(flags: DataFlags, io: Io): Promise<void> {
  const { file, task, base = CHAT_MODEL } = flags;
  const [spec, ownReading] = [specOf(flags), ownReadingOf(flags)];
  if (flags.schema === true) throw usageError('Data for generation need no schema.', 'Leave out --schema.');
  const decoder = await decoderTextOf(base, io);
  const read = (path: string, as: TableSpec) =>
    withFile({ file: path, spec: as }, io, (...opened) =>
      summarizeConversations(decoder, readConversations(...opened), basename(path)),
    );
  const reading = withName(await read(file, spec), basename(file));
  const own = flags.own === undefined ? undefined : await read(flags.own, asOwn(spec, ownReading));
  const source = baseFolder(base, io) === undefined ? { hub: base } : { claim: { claimName: 'base' } };
  const stored = { name: basename(file), size: await sizeOf(resolve(io.folder, file)) };
  const model = {
    task,
    architecture: { pretrained: { ...source, lora: { rank: 8 } } },
    // LoRA chooses the number of test rows by their cost.
    data: { ...specFor({ rows: reading.rows, classes: 0 }, spec, stored), split: undefined },
  };
  print({ reading, own, model, ownReading }, conversationsText, flags, io);
}

interface Shown<S> {
  readonly reading: S;
  readonly own: S | undefined;
  readonly model: object;
  readonly ownReading: OwnReading | undefined;
}

function print<S extends object>(
  { reading, own, model, ownReading }: Shown<S>,
  textOf: (file: string, summary: S) => readonly string[],
  flags: DataFlags,
  io: Io,
): void {
  const validatorNode = ownReading && { data: ownReading };
  if (flags.output === 'json') {
    printJson(io.out, 'DataReading', { ...reading, ...model, ...(own === undefined ? {} : { own }), validatorNode });
    return;
  }
  const lines = [
    ...textOf(flags.file, reading),
    ...(own === undefined ? [] : ['', ...textOf(flags.own ?? '', own)]),
    ...section('For the Model:', model),
    ...(validatorNode === undefined ? [] : section('For the ValidatorNode:', validatorNode)),
  ];
  io.out.write(`${lines.join('\n')}\n`);
}

const section = (title: string, fields: object): readonly string[] => [
  '',
  title,
  yamlText(fields).trimEnd().replaceAll(/^/gm, '  '),
];

/** Prints the fields of a Model without shared data. Warnings can quote rows, so they stay out of the YAML. */
function printSchema(table: Table, spec: TableSpec, { output }: DataFlags, io: Io): void {
  const { warnings: ofSchema, ...declared } =
    'digests' in table ? suggestSchema(table.digests, true) : suggestSchema(table, false);
  const warnings = [...ofSchema, ...(table.notes ?? [])];
  const { task, text, labels, missing, missingValues } = spec;
  const label = table.schema?.label ?? spec.label;
  const model = {
    ...(task === 'regression' ? { task } : {}),
    ...(text && { architecture: TEXT_ARCHITECTURE }),
    data: { partition: 'own', text, label, labels, missing, missingValues, ...declared },
  };
  const [issue] = TrainingSpec.safeParse(model).error?.issues ?? [];
  if (issue !== undefined) {
    throw failed(
      `This table does not fit into a schema. ${issue.path.join('.')}: ${issue.message}`,
      'Leave out columns with --ignore, or use a shared file as data.source.',
    );
  }
  // The files of other owners may be written differently.
  const validatorNode = spec.dialect && { data: { dialect: spec.dialect } };
  if (output === 'json') {
    printJson(io.out, 'DataSchema', { ...model, validatorNode, warnings });
    return;
  }
  io.out.write(yamlText(model, { isCompact: true }));
  for (const warning of warnings) io.err.write(`! ${printable(warning)}\n`);
  if (validatorNode) io.err.write(`${section('For the ValidatorNode:', validatorNode).join('\n')}\n`);
}

/** Adds a warning if a volume cannot have a file of this name. */
function withName<S extends Pick<Summary, 'warnings'>>(reading: S, name: string): S {
  const stored = storedName(name);
  if (stored === name) return reading;
  const warning = `For the Model, rename the file to ${stored}: its name can have letters, digits, ".", "_" and "-" only.`;
  return { ...reading, warnings: [...reading.warnings, warning] };
}

async function readOwn(file: string, spec: TableSpec, shared: Table, io: Io): Promise<Summary> {
  const rowsOf = (table: Table): Dataset => ('digests' in table ? table.digests : table);
  const reference = rowsOf(shared);
  const { classes, timeUnits } = reference;
  const wanted = ownSpec({ ...spec, classes, timeUnits }, shared.schema, spec.own);
  const own = await readFile(file, wanted, io);
  try {
    if ('digests' in own || 'digests' in shared || own.columns === shared.columns) {
      const summary = await summaryOf(own, wanted);
      const kinds = { hasQuantities: spec.text === undefined, isRegression: spec.task === 'regression' };
      return { ...summary, warnings: [...misfitsOf({ own: rowsOf(own), reference, ...kinds }), ...summary.warnings] };
    }
    throw failed(
      `${file} has ${own.columns} feature columns, the first file has ${shared.columns}.`,
      'Use the same columns.',
    );
  } finally {
    own.close();
  }
}

/** @throws CommandError for an unknown field, which validation would drop */
function dialectOf(pairs: readonly string[] | undefined): object | undefined {
  const dialect = pairs && Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s, 2)));
  const fields = Object.keys(OwnReading.shape.dialect.unwrap().shape);
  const wrong = pairs?.find((pair) => !fields.some((field) => pair.startsWith(`${field}=`)));
  if (wrong === undefined) return dialect;
  throw usageError(`A dialect cannot have ${wrong}.`, `Give field=value, for the fields ${fields.join(', ')}.`);
}

function ownReadingOf({ own, ownLabel, ownDialect }: DataFlags): OwnReading | undefined {
  if ((ownLabel ?? ownDialect) === undefined) return undefined;
  if (own === undefined)
    throw usageError('--own-label and --own-dialect describe a second file.', 'Give it with --own.');
  const parsed = OwnReading.safeParse({ label: ownLabel, dialect: dialectOf(ownDialect) });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw usageError(`--own-${issue?.path.join(' ')}: ${issue?.message}.`, 'See kubectl explain validatornode.spec.data');
}

/** Builds the data spec from the flags, and validates it as the API server validates a Model. */
function specOf(flags: DataFlags): TableSpec {
  const { task, label, classes, format = 'auto', labels, ignore, categories, missing, missingValues, text } = flags;
  const dialect = dialectOf(flags.dialect);
  const source = { claim: { claimName: 'data', path: 'data' } };
  const given = { text, label, format, ignore, categories, missing, missingValues, dialect };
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
  return { ...spec, task };
}

/** Lists each problem on a line of its own. */
function refused(error: DataError, { own }: TableSpec): Error {
  if (!(error instanceof Refusal) || error.problems.length === 0) return failed(error.message);
  return failed(
    [error.summary, ...error.problems.map((problem) => `- ${problem}`)].join('\n'),
    `To try a field of data here, use its flag, such as --missing drop.${own ? ' For this file alone, use --own-dialect and --own-label.' : ''}`,
  );
}

async function sizeOf(path: string): Promise<number> {
  const found = await stat(path);
  return found.isDirectory() ? Number.POSITIVE_INFINITY : found.size;
}

/** Reads a file as a validator does. @throws CommandError that says why the file is invalid */
const readFile = (file: string, spec: TableSpec, io: Io, labels?: string): Promise<Table> =>
  withFile<Table>({ file, spec, labels }, io, spec.text === undefined ? readTable : readExamples);

async function withFile<T>(
  { file, spec, labels }: { readonly file: string; readonly spec: TableSpec; readonly labels?: string | undefined },
  io: Io,
  read: (data: DataFile, name: string, spec: TableSpec, context: ReadContext) => Promise<T>,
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
    return await read(whole, basename(file), spec, { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() });
  } catch (error) {
    if (error instanceof DataError) throw refused(error, spec);
    throw error;
  } finally {
    for (const handle of opened) await handle.close();
  }
}
