/** Reads the data of language models: texts, chats, and prompts with completions. */
import { deepEqual, isRecord } from '../../base/index.ts';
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
  /** Whether the file says that it is not to be learned: by `weight: 0`, or as a part of `prompt`. */
  readonly isContext?: boolean;
}

/** One row of a file. A plain text is a completion without a prompt. */
export type Conversation = { readonly row: number } & (
  | { readonly prompt: string; readonly completion: string }
  | {
      readonly messages: readonly Message[];
      /** Why the row cannot be learned as it is meant, and the fix. */
      readonly unsupported?: string | undefined;
    }
);

type ConversationSpec = Pick<DataSpec, 'format' | 'text' | 'dialect'>;

const FORMS = '{"text": ...}, {"messages": [{"role": ..., "content": ...}]} or {"prompt": ..., "completion": ...}';
const TOOL_KEYS = ['tool_calls', 'function_call', 'tools', 'functions'];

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
  const isPair = Array.isArray(prompt) && Array.isArray(completion);
  const messages = isPair ? [...prompt, ...completion] : record.messages;
  if (Array.isArray(messages)) {
    const unsupported = toolsIn([...messages, record]) ?? wrongWeightIn(messages);
    const wrong = messages.findIndex((message) => !isMessage(message));
    if (wrong >= 0 && unsupported !== undefined)
      throw new DataError('DataMalformed', `Row ${row} of ${file} cannot be used. ${unsupported}`);
    if (wrong >= 0) throw fail(`has no texts in "role" and "content" of message ${wrong + 1}`);
    const given = isPair ? prompt.length : 0;
    return {
      row,
      messages: messages.map(({ role, content, weight }, at) => ({
        role,
        content,
        isContext: at < given || weight === 0,
      })),
      unsupported,
    };
  }
  if (typeof prompt === 'string' && typeof completion === 'string') return { row, prompt, completion };
  if (typeof text === 'string' || text === null) return { row, prompt: '', completion: text ?? '' };
  throw fail(`is not ${FORMS}, and data.text names no other key`);
}

/** Serving takes no tools, so a model that has learned with them would never see such a prompt. */
function toolsIn(parts: readonly unknown[]): string | undefined {
  const key = TOOL_KEYS.find((name) =>
    parts.some((part) => isRecord(part) && part[name] && !deepEqual(part[name], [])),
  );
  return key && `It has "${key}", but tools are not supported. Write them as text in "content", or remove the row.`;
}

function wrongWeightIn(messages: readonly unknown[]): string | undefined {
  const at = messages.findIndex(
    (one) => isRecord(one) && (one.weight ?? 0) !== 0 && !(one.weight === 1 && one.role === 'assistant'),
  );
  return at < 0
    ? undefined
    : `The "weight" of message ${at + 1} must be 0, or 1 for the role "assistant". Change or remove it.`;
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
