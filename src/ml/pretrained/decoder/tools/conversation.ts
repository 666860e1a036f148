/** Puts tools, calls and results into a conversation: as the variables of a template that knows them, or else as text. */
import { createHash } from 'node:crypto';
import { defined, isRecord, TOKENIZATION, type Tokenization } from '../../../../lib/base/index.ts';
import { BadInputError } from '../../../data/index.ts';
import type { Conversation } from '../chat-template.ts';
import type { ChatMessage, ToolCall, ToolDefinition } from '../types.ts';
import { callsText, HERMES, startOfCall, TOOL_FORMATS, type ToolFormat } from './formats.ts';

/** What a chat template can write. */
export interface ToolSupport {
  /** Absent if it leaves out tools, or writes calls in an unknown format. */
  readonly format: ToolFormat | undefined;
  readonly hasSystem: boolean;
}

/** Finds it out with samples. @param render gives '' for a conversation that the template refuses */
export function toolSupportOf(render: (conversation: Conversation) => string): ToolSupport {
  const [name, description] = ['sample_name', 'sample_description'];
  const question = { role: 'user', content: 'a' };
  const call = { role: 'assistant', content: '', toolCalls: [{ id: 'a', name, arguments: '{"a": 1}' }] };
  const text = render(withNativeTools([question, call], [{ name, description }]));
  return {
    format: TOOL_FORMATS.find((one) => text.includes(description) && text.includes(startOfCall(one, name))),
    hasSystem: render({ messages: [{ role: 'system', content: description }, question] }).includes(description),
  };
}

/** As transformers passes them to a template. @throws BadInputError */
export function withNativeTools(
  messages: readonly ChatMessage[],
  tools: readonly ToolDefinition[],
  tokenization: Tokenization = TOKENIZATION,
): Conversation {
  return {
    messages: messages.map(({ role, content, reasoning, toolCalls = [], toolCallId }) => ({
      role,
      content,
      ...(reasoning && { reasoning_content: reasoning }),
      ...(toolCalls.length > 0 && { tool_calls: toolCalls.map((call) => nativeCall(call, tokenization)) }),
      ...(toolCallId !== undefined && { tool_call_id: shortId(toolCallId, tokenization) }),
    })),
    ...(tools.length > 0 && { tools: tools.map((tool) => ({ type: 'function', function: signatureOf(tool) })) }),
  };
}

const signatureOf = ({ name, description, parameters = { type: 'object', properties: {} } }: ToolDefinition): object =>
  defined({ name, description, parameters });

const nativeCall = (call: ToolCall, tokenization: Tokenization): object => ({
  id: shortId(call.id, tokenization),
  type: 'function',
  function: { name: call.name, arguments: argumentsOf(call) },
});

/** Mistral's templates accept only ids of nine letters and digits. */
const shortId = (id: string, tokenization: Tokenization): string =>
  tokenization >= 3 && /^[a-z\d]{9}$/i.test(id) ? id : createHash('sha256').update(id).digest('hex').slice(0, 9);

/** @throws BadInputError */
export function argumentsOf(call: ToolCall): object {
  try {
    const parsed: unknown = JSON.parse(call.arguments || '{}');
    if (isRecord(parsed)) return parsed;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new BadInputError(
    `The arguments of the tool call ${JSON.stringify(call.id.slice(0, 80))} are not a JSON object. Correct them, or leave the call out.`,
  );
}

/** With the roles system, user and assistant only. Messages of one role are joined, since some templates need roles to alternate. */
export function withToolsAsText(
  given: readonly ChatMessage[],
  tools: readonly ToolDefinition[],
  { hasSystem }: ToolSupport,
): Conversation {
  const all = given.map(asText);
  const instructions = { role: hasSystem ? 'system' : 'user', content: instructionsFor(tools) };
  if (tools.length > 0) all.splice(all[0]?.role === 'system' ? 1 : 0, 0, instructions);
  const messages: ChatMessage[] = [];
  for (const { role, content, reasoning } of all) {
    const before = messages.at(-1)?.role === role ? messages.pop() : undefined;
    messages.push({ role, reasoning, content: before === undefined ? content : `${before.content}\n\n${content}` });
  }
  return withNativeTools(messages, []);
}

function asText({ role, content, reasoning, toolCalls = [] }: ChatMessage): ChatMessage {
  if (role === 'tool') return { role: 'user', content: `<tool_response>\n${content}\n</tool_response>` };
  return { role, reasoning, content: content + callsText(HERMES, toolCalls) };
}

const instructionsFor = (tools: readonly ToolDefinition[]): string =>
  [
    'You can call these functions:',
    ...tools.map((tool) => JSON.stringify(signatureOf(tool))),
    '',
    'If one of them helps, call it in this form, and wait for its result. Otherwise, answer as usual.',
    callsText(HERMES, [{ name: 'the_function', arguments: '{"a_parameter": "its value"}' }]),
  ].join('\n');
