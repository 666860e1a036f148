/** An answer as the model would write it after the prompt of serving. Functions throw BadInputError. See ADR 123. */
import { commonLength, TOKENIZATION } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { ChatWriter, Writing, Written } from './chat-writer.ts';
import { ThoughtParser, thoughtStateAfter, thoughtText } from './thoughts.ts';
import { callsText } from './tools/formats.ts';
import type { AnswerTokens, ChatMessage } from './types.ts';

/** Shows where a template puts the content of a message. */
const PLACEHOLDER = 'PLACEHOLDER0OF0THE0ANSWER';

const NO_ANSWERS =
  'The chat template does not write the answers of the assistant. Create a new Model whose architecture.pretrained.chatTemplate does.';

const NOTES = {
  rewritten:
    'The chat template writes a finished answer in another way than the model is asked for it. ' +
    'Answers are learned as serving asks for them, so their tokens differ from those of apply_chat_template.',
  noThoughts:
    'Thoughts such as "reasoning_content" are not learned, since the model does not think. ' +
    'To teach it, give it a chat template with <think>.',
  noText: 'Text beside a tool call is not learned, since a call is the whole answer of this model.',
} as const;

export function answerTokens(
  writer: ChatWriter,
  before: readonly ChatMessage[],
  answer: ChatMessage,
  writing: Writing,
): AnswerTokens {
  if ((writing.tokenization ?? TOKENIZATION) >= 3 && before.length > 0) {
    const { prompt, whole, notes } = answered(writer, before, answer, writing);
    return { ...afterPrompt(writer, prompt, whole, writing), notes };
  }
  const whole = writer.write([...before, answer], writing);
  const prompt = before.length === 0 ? undefined : writer.write(before, { ...writing, addGenerationPrompt: true });
  if (prompt !== undefined && whole.text.startsWith(prompt.text)) return afterPrompt(writer, prompt, whole, writing);
  // No prompt leads to this text. The answer starts where other answers would differ.
  const starts = ['a', 'b'].map((content) =>
    commonLength(whole.tokens, writer.write([...before, { role: answer.role, content }], writing).tokens),
  );
  return { tokens: whole.tokens, start: Math.min(...starts) };
}

/** The prompt with which a model goes on with the last message. */
export function continuedTokens(
  writer: ChatWriter,
  messages: readonly ChatMessage[],
  writing: Writing,
): readonly number[] {
  const [before, last] = [messages.slice(0, -1), messages.at(-1)];
  if (last?.role !== 'assistant' || last.toolCalls !== undefined)
    throw new BadInputError('Only a text of the assistant can be continued. End the messages with one.');
  const { text } =
    before.length === 0 ? writer.write(messages, writing) : answered(writer, before, last, writing).whole;
  const { closing } = frameOf(writer, before, writing);
  if (!text.endsWith(closing))
    throw new BadInputError('The chat template does not show where an answer ends. Use POST /v1/completions.');
  return writer.encode(text.slice(0, text.length - closing.length), 'first', writing);
}

function afterPrompt(writer: ChatWriter, prompt: Written, { text, tokens }: Written, writing: Writing): AnswerTokens {
  const start = prompt.tokens.length;
  if (commonLength(tokens, prompt.tokens) === start) return { tokens, start };
  // A token spans the end of the prompt, which a model that is given the prompt could never write.
  return {
    tokens: prompt.tokens.concat(writer.encode(text.slice(prompt.text.length), 'continuation', writing)),
    start,
  };
}

/**
 * The template's own text counts if it begins with the prompt, has the thought, and has the calls in the form that serving parses.
 * Otherwise the answer is put together here. For example, Mistral's template moves the system message, and adds an id to each call.
 */
function answered(
  writer: ChatWriter,
  before: readonly ChatMessage[],
  answer: ChatMessage,
  given: Writing,
): { readonly prompt: Written; readonly whole: Written; readonly notes: readonly string[] } {
  const inline = new ThoughtParser(writer.thinks ? 'possible' : 'closed').push(answer.content, true);
  const reasoning = answer.reasoning?.trim() || inline.reasoning;
  const writing = reasoning === '' ? given : { ...given, variables: { enable_thinking: true, ...given.variables } };
  const marked = (text: string): string => writer.marked(text, writing);
  const prompt = writer.write(before, { ...writing, addGenerationPrompt: true });
  const state = writer.thinks ? thoughtStateAfter(prompt.text) : 'closed';
  const thought = state === 'closed' ? '' : reasoning;
  const format = writer.toolFormat();
  if (format.between === undefined && (answer.toolCalls?.length ?? 0) > 1)
    throw new BadInputError(
      'An answer has several tool calls, but this model makes one call at a time. Give each call a message of its own.',
    );
  const calls = callsText(
    format,
    (answer.toolCalls ?? []).map((call) => ({ ...call, arguments: marked(call.arguments) })),
  );
  const content = calls !== '' && format.isBare ? '' : inline.text;
  const notes = [
    ...(thought === reasoning ? [] : [NOTES.noThoughts]),
    ...(content === inline.text ? [] : [NOTES.noText]),
  ];

  const own = writer.write([...before, { ...answer, reasoning: thought && answer.reasoning }], writing);
  const unmarked = (text: string): string => text.replaceAll(writing.mark, '');
  const rest = new ThoughtParser(state).push(unmarked(own.text.slice(prompt.text.length)), true);
  // A template may escape the content, so only a second look tells whether it leaves it out.
  if (!rest.text.includes(content.trim()) && !writesAnswers(writer, before, writing))
    throw new BadInputError(NO_ANSWERS);
  if (own.text.startsWith(prompt.text) && rest.reasoning === thought && rest.text.includes(unmarked(calls)))
    return { prompt, whole: own, notes };

  const { opening, closing } = frameOf(writer, before, writing);
  const body = thoughtText(marked(thought), state) + marked(content);
  const space = body === '' || /\s$/.test(prompt.text) ? '' : opening;
  const text = prompt.text + space + body + calls + closing;
  return { prompt, whole: { text, tokens: writer.encode(text, 'first', writing) }, notes: [...notes, NOTES.rewritten] };
}

function writesAnswers(writer: ChatWriter, before: readonly ChatMessage[], writing: Writing): boolean {
  const textWith = (content: string): string => writer.write([...before, { role: 'assistant', content }], writing).text;
  return textWith('a') !== textWith('b');
}

/** The white space that the template writes before the content of an answer, and all that it writes after it. */
function frameOf(
  writer: ChatWriter,
  before: readonly ChatMessage[],
  writing: Writing,
): Record<'opening' | 'closing', string> {
  const { text } = writer.write([...before, { role: 'assistant', content: PLACEHOLDER }], writing);
  const at = text.lastIndexOf(PLACEHOLDER);
  if (at < 0) throw new BadInputError(NO_ANSWERS);
  const head = text.slice(0, at);
  return { opening: head.slice(head.trimEnd().length), closing: text.slice(at + PLACEHOLDER.length) };
}
