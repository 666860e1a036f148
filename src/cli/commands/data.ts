import { stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { OwnReading, TrainingSpec } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { isRecord } from '../../lib/base/index.ts';
import {
  asOwn,
  conversationFormOf,
  type Dataset,
  fromData,
  HEADER_NOTE,
  isExtended,
  misfitsOf,
  needsHeaderField,
  ownSpec,
  readConversations,
  readExamples,
  readTable,
  refuseEmptyColumns,
  reviewTable,
  safe,
  splitNotes,
  suggestArchitecture,
  type TableSpec,
  UNUSED_CLASS_NAMES,
} from '../../ml/data/index.ts';
import { readChatTemplate } from '../data/chat-template.ts';
import {
  baseFolder,
  CHAT_MODEL,
  conversationsText,
  decoderTextOf,
  summarizeConversations,
} from '../data/conversations.ts';
import { type DataSummary, specFor, storedName, summarize } from '../data/describe.ts';
import { summarizeTexts, type TextSummary, type TextsWithBase, withBase } from '../data/describe-texts.ts';
import { type Found, foundIn } from '../data/found-columns.ts';
import { type MappingFlags, mappingOf } from '../data/mapping.ts';
import { dialectOf, notExtended, type ReadingFlags, specOf, withFile } from '../data/read-file.ts';
import { onlyForTables, type SplitFlags, withSplit, withSplitFlags } from '../data/split-flags.ts';
import { suggestionFor } from '../data/suggestion.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { readingText } from '../render/reading.ts';
import { yamlText } from '../render/yaml.ts';
import { splitFieldsOf } from '../train/held-out.ts';

/** Flags of `murmur data`. */
export interface DataFlags extends ReadingFlags, MappingFlags, SplitFlags, OutputFlags {
  readonly own?: string;
  readonly ownLabel?: string;
  readonly ownDialect?: readonly string[];
  readonly chatTemplate?: string;
  readonly maxLength?: number;
  readonly schema?: boolean;
}

type Table = Dataset | TextsWithBase;
type Summary = DataSummary | TextSummary;

const rowsOf = (table: Table): Dataset => ('digests' in table ? table.digests : table);

const summaryOf = async (table: Table, spec: TableSpec): Promise<Summary> =>
  'digests' in table ? summarizeTexts(table, spec) : summarize(table, spec);

/** Shows how validators will read a file, and what to write into the Model. */
export async function data(given: DataFlags, io: Io): Promise<void> {
  // The mapping describes the owner's file, which is the only one unless there is --own.
  const flags = given.own === undefined ? { ...given, ownMapping: mappingOf(given) } : given;
  if (await isForGeneration(flags, io)) return showConversations({ ...flags, task: 'generation' }, io);
  if (flags.base !== undefined)
    throw usageError('--base names a language model.', 'Set --task generation, or leave it out.');
  if (flags.chatTemplate !== undefined)
    throw usageError('--chat-template is for a language model.', 'Set --task generation, or leave it out.');
  if (flags.schema === true && flags.words !== undefined)
    throw usageError('A schema cannot have the words of a text.', 'Use --ignore or --text in place of --words.');
  const ownReading = ownReadingOf(flags);
  const { spec, table, found } = await readForNewModel(flags, io);
  const all = await reviewed(table, flags, spec, io);
  const shared = { ...all, notes: found.notes(all.notes ?? []).map((note) => fromData(withSplitFlags(note))) };
  try {
    // Each site finds the column of its own patients, whatever it is called there.
    if (flags.schema === true)
      return printSchema(shared, found.isWayFound ? { ...spec, splitWay: undefined } : spec, flags, io);
    const reading = withName(await summaryOf(shared, spec), basename(flags.file));
    const size = await sizeOf(resolve(io.folder, flags.file));
    const model = {
      ...(spec.task === 'regression' ? { task: spec.task } : {}),
      ...('digests' in shared ? { architecture: { pretrained: { hub: shared.hub } } } : suggestArchitecture(shared)),
      data: specFor(shared, spec, { name: basename(flags.file), size }),
    };
    const own =
      flags.own === undefined ? undefined : await readOwn(flags.own, { ...spec, own: ownReading }, shared, io);
    // A shared file has no mapping, so no Model with this one as its source would read it like this.
    print({ reading, own, model: spec.mapping ? undefined : model, ownReading }, readingText, flags, io);
  } finally {
    shared.close();
  }
}

/** Flags that describe labels or columns mean a table. */
async function isForGeneration(flags: DataFlags, io: Io): Promise<boolean> {
  const { file, task, base, label, labels, classes, text, ignore, categories, missing, missingValues } = flags;
  const ofColumns =
    flags.columnEncoding ?? flags.group ?? flags.time ?? ignore ?? categories ?? missing ?? missingValues;
  if ((task ?? label ?? labels ?? classes ?? ofColumns) !== undefined) return task === 'generation';
  if ((base ?? text ?? flags.words) !== undefined) return base !== undefined;
  const spec = specOf(flags);
  return (await withFile({ file, spec }, io, conversationFormOf)) !== undefined;
}

async function showConversations(flags: DataFlags, io: Io): Promise<void> {
  const { file, task, base = CHAT_MODEL, maxLength } = flags;
  const [spec, ownReading] = [specOf(flags), ownReadingOf(flags)];
  if (flags.schema === true) throw usageError('Data for generation need no schema.', 'Leave out --schema.');
  if ((flags.group ?? flags.time) !== undefined) throw onlyForTables(flags);
  const chatTemplate = flags.chatTemplate && (await readChatTemplate(flags.chatTemplate, io));
  const text = await decoderTextOf(base, io);
  const decoder = { ...(chatTemplate ? await text.withChatTemplate(chatTemplate) : text), maxLength };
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
    architecture: {
      pretrained: {
        ...source,
        ...(chatTemplate && { chatTemplate }),
        lora: { rank: 8, ...(maxLength && { maxLength }) },
      },
    },
    // LoRA chooses the number of test rows by their cost.
    data: { ...specFor({ rows: reading.rows, classes: 0 }, spec, stored), split: undefined },
  };
  print({ reading, own, model, ownReading }, conversationsText, flags, io);
}

interface Shown<S> {
  readonly reading: S;
  readonly own: S | undefined;
  readonly model: object | undefined;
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
    ...(model === undefined ? [] : section('For the Model:', model)),
    ...(validatorNode === undefined ? [] : section('For the ValidatorNode:', validatorNode)),
  ];
  io.out.write(`${lines.join('\n')}\n`);
}

const section = (title: string, fields: object): readonly string[] => [
  '',
  title,
  yamlText(fields, { isCompact: 'data' in fields && isRecord(fields.data) && fields.data.mapping !== undefined })
    .trimEnd()
    .replaceAll(/^/gm, '  '),
];

/** Prints the fields of a Model without shared data. Notes can quote rows, so they stay out of the YAML and the JSON. */
function printSchema(table: Table, spec: TableSpec, { output }: DataFlags, io: Io): void {
  const {
    warnings,
    architecture = 'digests' in table ? { pretrained: { hub: table.hub } } : undefined,
    ...declared
  } = suggestionFor(rowsOf(table), { isText: 'digests' in table, keepsClasses: spec.classes !== undefined });
  const { task, text, labels, missing, missingValues, columnEncoding, classLabels } = spec;
  const label = table.schema?.label ?? spec.label;
  const split = spec.splitWay && splitFieldsOf(spec.splitWay);
  const model = {
    ...(task === 'regression' ? { task } : {}),
    ...(architecture && { architecture }),
    data: {
      partition: 'own',
      text,
      label,
      keep: spec.keep,
      labels,
      missing,
      missingValues,
      columnEncoding,
      classLabels,
      split,
      ...declared,
    },
  };
  const [issue] = TrainingSpec.safeParse(model).error?.issues ?? [];
  if (issue !== undefined) {
    throw failed(
      `This table does not fit into a schema. ${issue.path.join('.')}: ${issue.message}`,
      'Leave out columns with --ignore, or use a shared file as data.source.',
    );
  }
  // The files of other owners may be written differently.
  const { dialect, mapping } = spec;
  const validatorNode = (dialect ?? mapping) && { data: { dialect, mapping } };
  for (const note of table.notes ?? []) io.err.write(`! ${printable(note)}\n`);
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
  const reference = rowsOf(shared);
  const { classes, timeUnits } = reference;
  const wanted = ownSpec({ ...spec, classes, timeUnits }, shared.schema, spec.own);
  const own = await readFile({ file, spec: wanted }, io, 'digests' in shared ? shared.hub : undefined);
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

function ownReadingOf(flags: DataFlags): OwnReading | undefined {
  const { own, ownLabel, ownDialect } = flags;
  const mapping = mappingOf(flags);
  if ((ownLabel ?? ownDialect) === undefined) return mapping && { mapping };
  if (own === undefined)
    throw usageError('--own-label and --own-dialect describe a second file.', 'Give it with --own.');
  const parsed = OwnReading.safeParse({ label: ownLabel, dialect: dialectOf(ownDialect), mapping });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw usageError(`--own-${issue?.path.join(' ')}: ${issue?.message}.`, 'See kubectl explain validatornode.spec.data');
}

async function sizeOf(path: string): Promise<number> {
  const found = await stat(path);
  return found.isDirectory() ? Number.POSITIVE_INFINITY : found.size;
}

/**
 * Reads a file as a validator does.
 * @param hub the base for texts, if it is chosen already
 * @throws CommandError that says why the file is invalid
 */
async function readFile(wanted: Parameters<typeof withFile>[0], io: Io, hub?: string): Promise<Table> {
  if (wanted.spec.text === undefined) return withFile(wanted, io, readTable);
  return withBase(await withFile(wanted, io, readExamples), io, hub);
}

/** As in `murmur train`, a table that preset tabular can take gets the extended encoding, and an overlooked header is declared. */
async function readForNewModel(
  flags: DataFlags,
  io: Io,
): Promise<{ readonly spec: TableSpec; readonly table: Table; readonly found: Found }> {
  const stated = withSplit(specOf(flags), flags);
  if (await withFile({ ...flags, spec: stated }, io, needsHeaderField)) {
    const { table, ...rest } = await readForNewModel(
      { ...flags, dialect: [...(flags.dialect ?? []), 'header=present'] },
      io,
    );
    return { ...rest, table: { ...table, notes: [...(table.notes ?? []), safe`${HEADER_NOTE}`] } };
  }
  const found = await withFile({ ...flags, spec: stated }, io, foundIn);
  return { ...(await readEncoded(found.spec, flags, io)), found };
}

async function readEncoded(
  given: TableSpec,
  flags: DataFlags,
  io: Io,
): Promise<{ readonly spec: TableSpec; readonly table: Table }> {
  const { columnEncoding, ...basic } = given;
  const read = async (spec: TableSpec): ReturnType<typeof readEncoded> => {
    const table = await readFile({ ...flags, spec }, io);
    if (spec.classLabels !== undefined || !table.notes?.includes(UNUSED_CLASS_NAMES)) return { spec, table };
    table.close();
    return read({ ...spec, classLabels: 'names' });
  };
  if (basic.text !== undefined) return read(basic);
  if (columnEncoding === 'basic') return read(given);
  const { spec, table } = await read({ ...basic, columnEncoding: 'extended' });
  const isExtendedTable = table.schema?.columns.some(isExtended) === true;
  if (isExtendedTable && !('digests' in table) && suggestArchitecture(table).architecture) return { spec, table };
  if (!isExtendedTable && columnEncoding === undefined) return { spec: { ...spec, columnEncoding }, table };
  table.close();
  if (columnEncoding === 'extended') throw notExtended(flags);
  return read(basic);
}

/** A table gets the notes on its rows and columns that `murmur train` has too. */
async function reviewed(table: Table, flags: DataFlags, spec: TableSpec, io: Io): Promise<Table> {
  try {
    if (spec.splitWay !== undefined && rowsOf(table).splitBy === undefined) throw onlyForTables(flags);
    if (spec.text === undefined && !table.schema?.columns.length) return table;
    const notes = await withFile({ ...flags, spec }, io, async (...opened) => {
      refuseEmptyColumns(rowsOf(table), fromData(opened[1]));
      return reviewTable(...opened, {
        ...table,
        notes: [...splitNotes(rowsOf(table), { rows: table.rows }), ...(table.notes ?? [])],
      });
    });
    return { ...table, notes: notes.map((note) => fromData(note)) };
  } catch (error) {
    table.close();
    throw error;
  }
}
