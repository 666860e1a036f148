/** Reads the data of language models from a file, a folder or an archive: texts, chats, and prompts with completions. */
import { isRecord, TOKENIZATION } from '../../../lib/base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { forTraining, METADATA, mayBeData } from '../files/archived-table.ts';
import { watchedSource } from '../files/byte-source.ts';
import type { DataFile } from '../files/data-file.ts';
import { isArchive } from '../files/file-format.ts';
import { onlyForTables } from '../mapping/mapped-table.ts';
import { listed } from '../names.ts';
import { tooFewRows } from '../own/min-rows.ts';
import { type PartsOptions, tablePartsIn } from '../parts/table-parts.ts';
import { sourceOf } from '../read-file.ts';
import { fromData, type SafeText, safe, withoutData } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';
import { fieldsOf } from './fields.ts';
import { answerOf, type Content, contentOf, FORMS, type Form, formOf } from './forms.ts';
import { comparisonIn, refuseComparison } from './judgements.ts';
import { type ConversationSpec, type FileRecord, recordsOf } from './records.ts';

/** One row of a file. */
export type Conversation = { readonly row: number; readonly file?: SafeText } & Content;

const TABLE = /\.(jsonl?|ndjson|parquet|[ct]sv|xlsx)(\.gz)?$/i;
const DOCUMENT = /\.(txt|md)(\.gz)?$/i;
/** The library datasets names the files of a split like this. */
const SPLIT = /(?:^|\/)([^/]+)-\d{5}-of-\d{5}/;
/** The tables to learn from, or else all documents. */
const PARTS = {
  collect: (file) =>
    mayBeData(file) && !METADATA.test(file.path) && (TABLE.test(file.path) || DOCUMENT.test(file.path)),
  choose(paths) {
    const tables = paths.filter((path) => TABLE.test(path));
    return tables.length > 0 ? forTraining(tables) : paths;
  },
} satisfies PartsOptions;
/** The rows from which the task is detected. */
const SAMPLE_ROWS = 50;

/**
 * The rows of a file, one after another.
 * @param name name of the file, for messages
 * @throws DataError that names the row and the fix
 */
export async function* readConversations(
  data: DataFile,
  name: SafeText,
  spec: ConversationSpec,
  context: ReadContext,
): AsyncGenerator<Conversation> {
  if (spec.mapping !== undefined) throw onlyForTables(name);
  const ofSplits: SafeText[] = [];
  const choose = (all: readonly string[]): readonly string[] => {
    const paths = PARTS.choose(all);
    const splits = Map.groupBy(paths, (path) => SPLIT.exec(path)?.[1] ?? '');
    splits.delete('');
    if (splits.size < 2) return paths;
    const has = safe`${name} has the splits ${fromData(listed([...splits.keys()].map(shownName)))}`;
    const fix = 'Name the file of one, or a folder with only its files. A URL can end in SPLIT-*.';
    if ((spec.tokenization ?? TOKENIZATION) < 3) {
      ofSplits[0] = safe`${has}, which are learned together. ${fix}`;
      return paths;
    }
    const training = splits.get('train');
    if (training === undefined) throw new DataError('DataMalformed', safe`${has}. ${fix}`);
    return training;
  };
  let rows = 0;
  try {
    for await (const { row, file, record, notes } of allRecords(data, name, spec, context, { ...PARTS, choose })) {
      const content = contentOf(record, safe`Row ${row} of ${file}`, spec.text);
      if (content.isBad !== true) rows++;
      yield { row, file, ...content, notes: [...notes, ...ofSplits, ...(content.notes ?? [])] };
    }
  } catch (error) {
    throw withoutData(error);
  }
  const error = tooFewRows(rows, name, spec);
  if (error !== undefined) throw error;
}

/** Whether a row has something that only tokenization 3 reads. */
export const needsTokenization3 = (row: Conversation): boolean =>
  row.isBad === true ||
  ('messages' in row && (row.tools !== undefined || row.messages.some(({ reasoning, isBad }) => reasoning ?? isBad)));

/**
 * The form of the rows, if they are clearly data for generation and not a table with labels.
 * @throws DataError for preferences and pairs, which are neither
 */
export async function conversationFormOf(
  data: DataFile,
  name: SafeText,
  spec: ConversationSpec,
  context: ReadContext,
): Promise<Form | undefined> {
  const sample: FileRecord[] = [];
  try {
    for await (const one of allRecords(data, name, spec, context, { ...PARTS, mayBeImages: true }))
      if (sample.push(one) === SAMPLE_ROWS) break;
  } catch (error) {
    // The reader of the detected task reports it.
    if (!(error instanceof DataError)) throw error;
  }
  const rows = sample.map(({ record }) => fieldsOf(isRecord(record) ? record : {}));
  const [first] = rows;
  const form = first && formOf(first);
  const areMost = (texts: readonly unknown[], pattern: RegExp): boolean =>
    new Set(texts.filter((text) => typeof text === 'string' && pattern.test(text))).size > rows.length / 3;
  // A table can have a column "rejected" too, with a class or a number.
  const hasTexts = (key: string): boolean =>
    areMost(
      rows.map((fields) => JSON.stringify(fields.get(key))),
      /\p{L} |\p{Lo}{4}/u,
    );
  if (first !== undefined && form === undefined && comparisonIn(first)?.keys.slice(1).every(hasTexts))
    refuseComparison(first, name);
  if (form === 'messages') {
    const isList = (value: unknown): boolean => Array.isArray(value) || (typeof value === 'string' && value[0] === '[');
    return rows.some((fields) => [...fields.values()].some(isList)) ? form : undefined;
  }
  // Labels repeat or are numbers, and a table that spaces separate has no sentences.
  if (areMost(rows.map(answerOf), /\p{L}/u)) return form;
  const texts = rows.map((fields) => fields.size === 1 && fields.get('text'));
  return !sample[0]?.isPartial && areMost(texts, /(\p{L}{1,30} ){4}|\p{Lo}{12}/u) ? form : undefined;
}

async function* allRecords(
  data: DataFile,
  name: SafeText,
  spec: ConversationSpec,
  context: ReadContext,
  options: PartsOptions,
): AsyncGenerator<FileRecord & { readonly file: SafeText; readonly notes: readonly SafeText[] }> {
  const bytes = 'records' in data ? data.records : data;
  const source = 'folder' in bytes ? { ...bytes, name } : watchedSource(sourceOf(bytes, name), context.onProgress);
  const parts =
    'folder' in source || (await isArchive(source, context))
      ? await tablePartsIn(source, options, context)
      : { notes: [], each: () => [{ source, context }] };
  if (parts === undefined)
    throw new DataError('DataFormatUnknown', safe`${name} has no texts. Add .txt files, or JSON Lines with ${FORMS}.`);
  for await (const part of parts.each())
    for await (const one of recordsOf(part.source, spec, part.context))
      yield { ...one, file: part.source.name, notes: [...parts.notes, ...(one.notes ?? [])] };
}
