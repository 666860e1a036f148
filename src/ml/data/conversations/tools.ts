/** Tools and their calls in fine-tuning files: those of OpenAI, transformers and ShareGPT. Pure. */
import { z } from 'zod';
import { defined, isRecord } from '../../../lib/base/index.ts';
import { safe } from '../safe-text.ts';
import type { Fields } from './fields.ts';

export const TOOL_KEYS = ['tool_calls', 'function_call', 'tools', 'functions'];

/** Cells, and some data sets, have JSON as text. */
function parsedIfText(value: unknown): unknown {
  try {
    return typeof value === 'string' ? JSON.parse(value) : value;
  } catch {
    return value; // The schema refuses it.
  }
}

/** With or without `{"type": "function", "function": ...}` around it. */
function unwrapped(given: unknown): unknown {
  const value = parsedIfText(given);
  return isRecord(value) && isRecord(value.function) ? { ...value, ...value.function } : value;
}

const listOf = <T>(item: z.ZodType<T>) =>
  z.preprocess((value) => [parsedIfText(value) || []].flat().map(unwrapped), z.array(item));
const object = z.preprocess(parsedIfText, z.custom<object>(isRecord));
/** Serving takes no other names. */
const name = z.string().regex(/^[\w-]{1,64}$/);

const definitions = listOf(z.object({ name, description: z.string().nullish(), parameters: object.nullish() }));
const calls = listOf(z.object({ id: z.string().nullish(), name, arguments: z.literal('').or(object).nullish() }));

export interface Tool {
  readonly name: string;
  readonly description?: string;
  readonly parameters?: object;
}

/** What a message has to do with tools. */
export interface ToolUse {
  readonly role?: string;
  readonly content?: string;
  readonly toolCalls?: readonly Readonly<Record<'id' | 'name' | 'arguments', string>>[];
  readonly toolCallId?: string;
}

export interface Turn {
  readonly role: string;
  readonly content: string;
  readonly fields: Fields;
}

interface RowTools {
  /** Present if the row has tools or calls. */
  readonly tools?: readonly Tool[];
  /** One for each turn. */
  readonly uses?: readonly ToolUse[];
  /** Why they cannot be read, and the fix. */
  readonly problem?: string;
}

const NAME_RULE = 'a "name" of up to 64 letters, digits, underscores and hyphens';
const RESULT_ROLES = ['tool', 'function', 'observation', 'ipython'];

const callsIn = (fields: Fields): unknown => fields.get('tool_calls') || fields.get('function_call');

export function toolsIn(row: Fields, turns: readonly Turn[]): RowTools {
  const given = [row, ...turns.map(({ fields }) => fields)].map((one) => one.get('tools') || one.get('functions'));
  const { data: tools } = definitions.safeParse(given.find(Boolean));
  if (tools === undefined)
    return { problem: safe`Each of its "tools" needs ${NAME_RULE}, and "parameters" as a JSON object. Correct them.` };
  if (calls.safeParse(callsIn(row)).data?.length !== 0)
    return { problem: 'It has "tool_calls" outside of a message. Put them into that of the assistant in "messages".' };
  const uses: ToolUse[] = [];
  // Results without an id follow the order of the calls.
  let unanswered: string[] = [];
  for (const [at, { role, content, fields }] of turns.entries()) {
    const isCall = role === 'function_call';
    const { data: made } = calls.safeParse(isCall ? content : callsIn(fields));
    if (made === undefined)
      return {
        problem: safe`The "tool_calls" of message ${at + 1} need ${NAME_RULE}, and "arguments" as a JSON object. Correct them.`,
      };
    const toolCalls = made.map((call, index) => ({
      id: call.id ?? `call_${at}_${index}`,
      name: call.name,
      arguments: JSON.stringify(call.arguments || {}),
    }));
    if (toolCalls.length > 0) {
      unanswered = toolCalls.map(({ id }) => id);
      uses.push({ toolCalls, ...(isCall && { role: 'assistant', content: '' }) });
    } else if (RESULT_ROLES.includes(role)) {
      const toolCallId = [fields.get('tool_call_id'), unanswered.shift()].find((id) => typeof id === 'string');
      uses.push(defined({ role: 'tool', toolCallId }));
    } else uses.push({});
  }
  if (tools.length === 0 && !uses.some(({ toolCalls }) => toolCalls)) return {};
  return {
    uses,
    tools: tools.map((tool) =>
      defined({ ...tool, description: tool.description ?? undefined, parameters: tool.parameters ?? undefined }),
    ),
  };
}
