/** Reads the data of language models: texts, chats, and prompts with completions. */
import { isRecord } from '../../base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { type ByteSource, watchedSource } from '../files/byte-source.ts';
import type { DataFile } from '../files/data-file.ts';
import { type TableFormat, tableFormatOf } from '../files/file-format.ts';
import { jsonTexts, parseRecord } from '../json/json-values.ts';
import { folded } from '../names.ts';
import { type DataSpec, sourceOf } from '../tables.ts';
import { openTable } from '../typed/open-table.ts';
import { shownName } from '../typed/typed-table.ts';

interface Message {
  readonly role: string;
  readonly content: string;
}

/** One row of a file. A plain text is a completion without a prompt. */
export type Conversation = { readonly row: number } & (
  | { readonly prompt: string; readonly completion: string }
  | { readonly messages: readonly Message[] }
);

type ConversationSpec = Pick<DataSpec, 'format' | 'text' | 'dialect'>;

const FORMS = '{"text": ...}, {"messages": [{"role": ..., "content": ...}]} or {"prompt": ..., "completion": ...}';

/**
 * The rows of a file, one after another.
 * @param name name of the file, for messages
 * @throws DataError that names the row and the fix
 */
export async function* readConversations(
  file: DataFile,
  name: string,
  spec: ConversationSpec,
  context: ReadContext,
): AsyncGenerator<Conversation> {
  const bytes = 'records' in file ? file.records : file;
  if ('folder' in bytes)
    throw new DataError('DataFormatUnknown', `${name} is a folder. Give the path of a file in it, with ${FORMS}.`);
  const source = watchedSource(sourceOf(bytes, name), context.onProgress);
  const format = await tableFormatOf(source, context, spec.format);
  if (format !== 'jsonl') return yield* readTexts(source, format, spec, context);
  for await (const texts of jsonTexts(source, context))
    for (const text of texts) yield conversationOf(parseRecord(text, name), text.row, name, spec.text);
}

function conversationOf(record: unknown, row: number, file: string, keys: ConversationSpec['text']): Conversation {
  const fail = (problem: string): DataError =>
    new DataError('DataMalformed', `Row ${row} of ${file} ${problem}. Fix or remove the row.`);
  if (!isRecord(record)) throw fail(`is not ${FORMS}`);
  if (keys !== undefined) {
    const parts = keys.map((key) => {
      const [, value] = Object.entries(record).find(([name]) => isSame(name, key)) ?? [];
      if (typeof value !== 'string' && value !== null) throw fail(`has no text in "${shownName(key)}" of data.text`);
      return value ?? '';
    });
    return { row, prompt: '', completion: parts.join('\n') };
  }
  const { text, prompt, completion } = record;
  const messages = Array.isArray(prompt) && Array.isArray(completion) ? [...prompt, ...completion] : record.messages;
  if (Array.isArray(messages)) {
    const wrong = messages.findIndex((message) => !isMessage(message));
    if (wrong >= 0) throw fail(`has no texts in "role" and "content" of message ${wrong + 1}`);
    return { row, messages: messages.map(({ role, content }: Message) => ({ role, content })) };
  }
  if (typeof prompt === 'string' && typeof completion === 'string') return { row, prompt, completion };
  if (typeof text === 'string' || text === null) return { row, prompt: '', completion: text ?? '' };
  throw fail(`is not ${FORMS}, and data.text names no other key`);
}

const isMessage = (value: unknown): value is Message =>
  isRecord(value) && typeof value.role === 'string' && typeof value.content === 'string';

const isSame = (a: string, b: string): boolean => folded(a.trim()) === folded(b.trim());

async function* readTexts(
  source: ByteSource,
  format: TableFormat,
  { text: names = ['text'], dialect }: ConversationSpec,
  context: ReadContext,
): AsyncGenerator<Conversation> {
  const isIgnored = (column: string): boolean => !names.some((name) => isSame(name, column));
  const table = await openTable(source, format, { dialect, isIgnored }, context);
  const header = table.head.find(({ cells }) => names.every((name) => cells.some((cell) => isSame(cell, name))));
  if (header === undefined) {
    throw new DataError(
      'DataMalformed',
      `${source.name} has no header with the columns ${names.map((name) => `"${shownName(name)}"`).join(', ')}. ` +
        `Name the columns with texts in data.text, or use JSON Lines with ${FORMS}.`,
    );
  }
  const columns = names.map((name) => header.cells.findIndex((cell) => isSame(cell, name)));
  for await (const records of table.records()) {
    for (const { row, cells } of records) {
      if (row <= header.row) continue;
      if (cells.slice(header.cells.length).some((cell) => cell !== '')) {
        throw new DataError(
          'DataShapeMismatch',
          `Row ${row} of ${source.name} has ${cells.length} cells, but the header has ${header.cells.length}. Put its text in quotes.`,
        );
      }
      yield { row, prompt: '', completion: columns.map((column) => cells[column] ?? '').join('\n') };
    }
  }
}
