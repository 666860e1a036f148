import { commonLength, deepEqual } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Tokenizer } from '../checkpoint/index.ts';
import type { Conversation } from './chat-template.ts';
import { ControlTokens, markFor } from './control-tokens.ts';
import { type ToolSupport, toolSupportOf, withNativeTools, withToolsAsText } from './tools/conversation.ts';
import { HERMES, type ToolFormat } from './tools/formats.ts';
import type { ChatMessage, DecoderModel, PromptOptions } from './types.ts';

export interface ChatOptions {
  readonly tokenizer: Tokenizer;
  /** The source of the chat template. */
  readonly source: string;
  /** See `loadChatTemplate`. */
  readonly render: (conversation: Conversation, addGenerationPrompt: boolean) => string;
  /** The texts of `eos_token` and the like, and of all end tokens. */
  readonly namedTokens: readonly string[];
}

/** The one way from messages to tokens, for training and serving. */
export function chatOf(options: ChatOptions): Pick<DecoderModel, 'chat' | 'toolFormat' | 'answer'> {
  const { tokenizer, source, render } = options;
  let known: ControlTokens | undefined;
  const controlTokens = (): ControlTokens => {
    known ??= new ControlTokens({ tokenizer, source, delimiters: delimitersOf(options) });
    return known;
  };
  let support: ToolSupport | undefined;
  const toolSupport = (): ToolSupport => {
    support ??= toolSupportOf((conversation) => sampleOf(options, conversation));
    return support;
  };

  function nativeFormat(isJson = false): ToolFormat | undefined {
    const { format } = toolSupport();
    // A bare call could not be told from an answer in JSON.
    return isJson && format?.isBare === true ? undefined : format;
  }

  function conversationOf(
    given: readonly ChatMessage[],
    { tools = [], isJson }: Partial<PromptOptions> = {},
  ): Conversation {
    const messages = given.map((one) => (one.role === 'developer' ? { ...one, role: 'system' } : one));
    if (tools.length === 0 && messages.every(({ toolCalls = [] }) => toolCalls.length === 0))
      return { messages: messages.map(({ role, content }) => ({ role, content })) };
    return nativeFormat(isJson) ? withNativeTools(messages, tools) : withToolsAsText(messages, tools, toolSupport());
  }

  /** The tokens of a conversation, and its text with marks. */
  function write(conversation: Conversation, addGenerationPrompt: boolean, givenMark?: string) {
    // This comes first, since it refuses values that are nested too deeply.
    const plain = render(conversation, addGenerationPrompt);
    const mark = givenMark ?? markFor(conversation);
    const controls = controlTokens();
    const marked = controls.marked(conversation, mark);
    const text = deepEqual(marked, conversation) ? plain : render(marked, addGenerationPrompt);
    const sections = controls.sectionsOf(text, mark);
    const written = controls.idsIn(sections);
    if (deepEqual(written, controls.idsIn(controls.sectionsOf(plain, mark)))) {
      const tokens = tokenizer.encode(plain, { addSpecialTokens: false });
      // A normalizer can make a control token of other characters.
      if (tokens.filter((id) => controls.ids.has(id)).length <= written.length) return { text, tokens };
    }
    return { text, tokens: tokenizer.encodeSections(sections, 'first', controls.ids) };
  }

  return {
    chat(messages, prompt) {
      const { addGenerationPrompt, tokenization, skipsThinking } = prompt;
      if (tokenization === 1)
        return tokenizer.encode(render({ messages }, addGenerationPrompt), { addSpecialTokens: false, tokenization });
      const conversation = { ...conversationOf(messages, prompt), ...(skipsThinking && { enable_thinking: false }) };
      return write(conversation, addGenerationPrompt).tokens;
    },
    toolFormat: (isJson) => nativeFormat(isJson) ?? HERMES,
    answer(before, content) {
      const withAnswer = (answer: string) => conversationOf([...before, { role: 'assistant', content: answer }]);
      const mark = markFor(withAnswer(content));
      const { text, tokens } = write(withAnswer(content), false, mark);
      const prompt = before.length === 0 ? undefined : write(conversationOf(before), true, mark);
      if (prompt === undefined || !text.startsWith(prompt.text)) {
        // No prompt leads to this text. The answer starts where other answers would differ.
        const starts = ['a', 'b'].map((other) => commonLength(tokens, write(withAnswer(other), false, mark).tokens));
        return { tokens, start: Math.min(...starts) };
      }
      const start = prompt.tokens.length;
      if (commonLength(tokens, prompt.tokens) === start) return { tokens, start };
      // A token spans the end of the prompt, which a model that is given the prompt could never write.
      const rest = controlTokens().sectionsOf(text.slice(prompt.text.length), mark);
      return {
        tokens: prompt.tokens.concat(tokenizer.encodeSections(rest, 'continuation', controlTokens().ids)),
        start,
      };
    },
  };
}

/** The named tokens, and what the template writes around turns. */
function delimitersOf(options: ChatOptions): string {
  const turns = ['system', 'user', 'assistant', 'user'].map((role) => ({ role, content: 'a' }));
  const samples = [turns, turns.slice(1)].map((messages) => sampleOf(options, { messages }));
  return [...options.namedTokens, ...samples].join('\n');
}

function sampleOf({ render }: ChatOptions, conversation: Conversation): string {
  try {
    return render(conversation, false);
  } catch (error) {
    // Some templates refuse a system message, and some need one.
    if (error instanceof BadInputError) return '';
    throw error;
  }
}
