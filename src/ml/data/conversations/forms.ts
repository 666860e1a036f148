/** The forms in which fine-tuning files write a row: those of OpenAI, TRL, ShareGPT, Gemini, Alpaca and their relatives. Pure. */
import { isRecord } from '../../../lib/base/index.ts';
import { DataError } from '../errors.ts';
import { listed } from '../names.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';
import { type Fields, fieldsOf, firstOf, keyOf } from './fields.ts';
import { isMarkedBad, JUDGEMENTS, refuseComparison } from './judgements.ts';
import { TOOL_KEYS, type Tool, type ToolUse, toolsIn } from './tools.ts';

interface Message extends ToolUse {
  readonly role: string;
  readonly content: string;
  /** Whether the file says that it is not to be learned: by `weight: 0`, or as a part of `prompt`. */
  readonly isContext?: boolean;
  readonly reasoning?: string;
  /** Whether somebody has marked this answer as bad. */
  readonly isBad?: boolean;
}

interface Chat {
  readonly messages: readonly Message[];
  /** Present if it has tools or calls. */
  readonly tools?: readonly Tool[];
  /** For tokenization 1, which keeps the roles as they are written and has no `system` beside the messages. */
  readonly asWritten?: readonly Message[];
  /** Why the row cannot be learned as it is meant, and the fix. */
  readonly unsupported?: string | undefined;
}

/** A plain text is a completion without a prompt. */
export type Content = (Chat | { readonly prompt: string; readonly completion: string }) & {
  /** What was left out. */
  readonly notes?: readonly SafeText[];
  /** Whether somebody has marked the row as bad. */
  readonly isBad?: boolean;
};
export type Form = 'messages' | 'prompts with completions' | 'instructions with answers' | 'texts';

export const FORMS =
  '{"text": ...}, {"messages": [{"role": ..., "content": ...}]}, {"prompt": ..., "completion": ...} or {"instruction": ..., "output": ...}';

const CHATS = ['messages', 'conversations', 'conversation', 'contents'];
const SYSTEMS = ['system', 'system_prompt', 'systeminstruction', 'system_instruction'];
/** All that a row has are joined in this order. */
const REQUESTS = ['instruction', 'prompt', 'question', 'query', 'user', 'input', 'context'];
const ANSWERS = ['output', 'response', 'answer', 'completion', 'assistant'];
const THOUGHTS = ['reasoning_content', 'reasoning', 'thinking'];
const ROLES = new Map(
  Object.entries({ human: 'user', gpt: 'assistant', chatgpt: 'assistant', model: 'assistant', bot: 'assistant' }),
);

/** Whether a column can be a part of a chat or a pair. */
export const isField = (name: string): boolean =>
  [CHATS, SYSTEMS, REQUESTS, ANSWERS, TOOL_KEYS, THOUGHTS, JUDGEMENTS, ['history']].some((keys) =>
    keys.includes(keyOf(name)),
  );

/** The first that fits counts, since data sets often have a row in several forms. */
export function formOf(fields: Fields): Form | undefined {
  const has = (keys: readonly string[]): boolean => keys.some((key) => fields.has(key));
  const pair = [fields.get('prompt'), fields.get('completion')];
  if (Array.isArray(fields.get('messages')) || pair.every(Array.isArray)) return 'messages';
  if (pair.every((part) => typeof part === 'string')) return 'prompts with completions';
  if (fields.has('text')) return 'texts';
  if (has(CHATS)) return 'messages';
  return has(REQUESTS) && has(ANSWERS) ? 'instructions with answers' : undefined;
}

export const answerOf = (fields: Fields): string | undefined => textOf(firstOf(fields, ANSWERS));

/**
 * @param place such as `Row 7 of train.jsonl`
 * @param textKeys `data.text`
 * @throws DataError that names the row and the fix
 */
export function contentOf(record: unknown, place: SafeText, textKeys?: readonly string[]): Content {
  if (!isRecord(record)) return refuse(place, safe`is not ${FORMS}`);
  const fields = fieldsOf(record);
  const text = (key: string): string =>
    textOf(fields.get(keyOf(key))) ?? refuse(place, safe`has no text in "${notData(shownName(key))}"`);
  if (textKeys !== undefined) {
    const lacking = textKeys.find((key) => !fields.has(keyOf(key)));
    if (lacking !== undefined) refuse(place, safe`has no text in "${notData(shownName(lacking))}" of data.text`);
    return { prompt: '', completion: textKeys.map(text).join('\n') };
  }
  const texts = (keys: readonly string[]): string[] => keys.map(text).filter((one) => one.trim() !== '');
  const withSystem = (chat: Chat): Chat => {
    const content = textOf(firstOf(fields, SYSTEMS));
    if (!content || chat.messages[0]?.role === 'system') return chat;
    return { ...chat, messages: [{ role: 'system', content }, ...chat.messages] };
  };
  // Beside a plain text, a label is a class.
  const judged = isMarkedBad(fields) && { isBad: true };
  switch (formOf(fields)) {
    case 'texts':
      return { prompt: '', completion: text('text') };
    case 'prompts with completions': {
      const unused = [...SYSTEMS, ...REQUESTS, ...THOUGHTS].filter((key) => key !== 'prompt' && fields.get(key));
      const notes = unused.map(
        (key) =>
          safe`"${notData(key)}" is not read beside "completion". For a chat with it, rename "completion" to "response".`,
      );
      return { prompt: text('prompt'), completion: text('completion'), notes, ...judged };
    }
    case 'messages':
      return { ...withSystem(chatOf(fields, place)), ...judged };
    case 'instructions with answers': {
      const [answer] = texts(ANSWERS);
      if (answer === undefined) return { prompt: '', completion: '' };
      const messages = [...listOf(fields.get('history'), place), [texts(REQUESTS).join('\n\n'), answer]].flatMap(
        (turn) =>
          Array.isArray(turn) && turn.length === 2 && turn.every((one) => typeof one === 'string')
            ? turn.map((content, at) => ({ role: at === 0 ? 'user' : 'assistant', content }))
            : refuse(place, safe`has a "history" that is not a list of pairs of texts`),
      );
      const last = { role: 'assistant', content: answer, ...remarksIn(fields) };
      return { ...withSystem(withTools(messages.with(-1, last), fields)), ...judged };
    }
    case undefined:
      refuseComparison(fields, place);
      throw new DataError(
        'DataMalformed',
        safe`${place} is not ${FORMS}. It has the keys ${fromData(listed(Object.keys(record).map(shownName)))}. Rename them, or name those with texts in data.text.`,
      );
  }
}

function refuse(place: SafeText, problem: SafeText): never {
  throw new DataError('DataMalformed', safe`${place} ${problem}. Fix or remove the row.`);
}

function chatOf(fields: Fields, place: SafeText): Chat {
  const [prompt, completion] = [fields.get('prompt'), fields.get('completion')];
  const isPair = Array.isArray(prompt) && Array.isArray(completion);
  const turns = (isPair ? [...prompt, ...completion] : listOf(firstOf(fields, CHATS), place)).map((turn) =>
    fieldsOf(isRecord(turn) ? turn : {}),
  );
  const asWritten = turns.map((turn, at): Message => {
    const role = writtenRole(turn);
    const given = turn.get('content') ?? turn.get('value') ?? turn.get('parts') ?? turn.get('text');
    // A message with calls needs no text.
    const content = given === undefined && !firstOf(turn, TOOL_KEYS) ? undefined : textOf(given);
    if (role !== undefined && content !== undefined)
      return {
        role,
        content,
        isContext: (isPair && at < prompt.length) || turn.get('weight') === 0,
        ...remarksIn(turn),
      };
    return role !== undefined && Array.isArray(given)
      ? refuse(place, safe`has a part that is not text, such as an image, in message ${at + 1}`)
      : refuse(place, safe`has no texts in "role" and "content" of message ${at + 1}`);
  });
  const chat = withTools(
    asWritten.map((one) => ({ ...one, role: usualRole(one.role) })),
    fields,
    turns,
  );
  return { ...chat, asWritten, unsupported: chat.unsupported ?? wrongWeightIn(turns) };
}

function remarksIn(answer: Fields): Pick<Message, 'reasoning' | 'isBad'> {
  const reasoning = textOf(firstOf(answer, THOUGHTS));
  return { ...(reasoning && { reasoning }), ...(isMarkedBad(answer) && { isBad: true }) };
}

function withTools(messages: readonly Message[], row: Fields, turns: readonly Fields[] = []): Chat {
  const { tools, uses, problem } = toolsIn(
    row,
    messages.map((one, at) => ({ ...one, fields: turns[at] ?? new Map() })),
  );
  return {
    messages: messages.map((one, at) => ({ ...one, ...uses?.[at] })),
    unsupported: problem,
    ...(tools && { tools }),
    ...(tools?.length === 0 && {
      notes: ['Some rows have calls, but no "tools". Add them, since requests with tools have them in the prompt.'],
    }),
  };
}

const writtenRole = (turn: Fields): string | undefined =>
  [turn.get('role'), turn.get('from')].find((role) => typeof role === 'string');
const usualRole = (role = ''): string => ROLES.get(keyOf(role)) ?? keyOf(role);

/** The text of a value or of its parts. It is empty for a missing value, and undefined for anything else, such as an image. */
function textOf(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return String(value ?? '');
  const parts = isRecord(value) ? value.parts : value;
  if (!Array.isArray(parts)) return undefined;
  const texts: unknown[] = parts.map((part) => isRecord(part) && part.text);
  return texts.every((text) => typeof text === 'string') ? texts.join('\n') : undefined;
}

/** A cell has a list as JSON. */
function listOf(value: unknown, place: SafeText): readonly unknown[] {
  let list = value || [];
  try {
    if (typeof list === 'string') list = JSON.parse(list);
  } catch (cause) {
    const fix = 'pandas writes lists to CSV in the syntax of Python, so save the table with to_parquet.';
    throw new DataError('DataMalformed', safe`${place} has messages that are not valid JSON. ${fix}`, { cause });
  }
  return Array.isArray(list) ? list : refuse(place, safe`has messages that are not a list`);
}

function wrongWeightIn(turns: readonly Fields[]): SafeText | undefined {
  const at = turns.findIndex((turn) => {
    const weight = turn.get('weight') ?? 0;
    return weight !== 0 && !(weight === 1 && usualRole(writtenRole(turn)) === 'assistant');
  });
  return at < 0
    ? undefined
    : safe`The "weight" of message ${at + 1} must be 0, or 1 for the role "assistant". Change or remove it.`;
}
