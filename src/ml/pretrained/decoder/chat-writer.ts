import { deepEqual, TOKENIZATION, type Tokenization } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Tokenizer } from '../checkpoint/index.ts';
import type { Place } from '../checkpoint/tokens/library.ts';
import type { Conversation } from './chat-template.ts';
import { ControlTokens } from './control-tokens.ts';
import { knowsThoughts } from './thoughts.ts';
import { type ToolSupport, toolSupportOf, withNativeTools, withToolsAsText } from './tools/conversation.ts';
import { HERMES, type ToolFormat } from './tools/formats.ts';
import { withUsualSpaces } from './tools/generated-call.ts';
import type { ChatMessage, PromptOptions } from './types.ts';

export interface ChatOptions {
  readonly tokenizer: Tokenizer;
  /** The source of the chat template. */
  readonly source: string;
  /** See `loadChatTemplate`. */
  readonly render: (conversation: Conversation, addGenerationPrompt: boolean) => string;
  /** The texts of `eos_token` and the like, and of all end tokens. */
  readonly namedTokens: readonly string[];
}

/** What all texts of one request or row have in common. */
export interface Writing extends Partial<PromptOptions> {
  /** See ControlTokens. */
  readonly mark: string;
}

/** A rendered conversation. Its text has marks. */
export interface Written {
  readonly text: string;
  readonly tokens: readonly number[];
}

/** Renders and tokenizes conversations, so that only the template writes control tokens. Methods throw BadInputError. */
export class ChatWriter {
  readonly thinks: boolean;
  readonly #options: ChatOptions;
  #knownControls: ControlTokens | undefined;
  #knownSupport: ToolSupport | undefined;

  constructor(options: ChatOptions) {
    this.#options = options;
    this.thinks = knowsThoughts(options.tokenizer, options.source);
  }

  toolFormat(isJson = false): ToolFormat {
    return this.#nativeFormat(isJson) ?? HERMES;
  }

  write(messages: readonly ChatMessage[], writing: Writing): Written {
    const { render, tokenizer } = this.#options;
    const { mark, addGenerationPrompt = false, tokenization } = writing;
    const conversation = this.#conversationOf(messages, writing);
    // This comes first, since it refuses values that are nested too deeply.
    const plain = render(conversation, addGenerationPrompt);
    const controls = this.#controls;
    const marked = controls.marked(conversation, mark);
    const text = deepEqual(marked, conversation) ? plain : render(marked, addGenerationPrompt);
    const written = controls.idsIn(controls.sectionsOf(text, mark));
    if (deepEqual(written, controls.idsIn(controls.sectionsOf(plain, mark)))) {
      const tokens = tokenizer.encode(plain, { addSpecialTokens: false, tokenization });
      // A normalizer can make a control token of other characters.
      if (tokens.filter((id) => controls.ids.has(id)).length <= written.length) return { text, tokens };
    }
    return { text, tokens: this.encode(text, 'first', writing) };
  }

  /** @param text with marks */
  encode(text: string, place: Place, { mark, tokenization }: Writing): readonly number[] {
    const controls = this.#controls;
    return this.#options.tokenizer.encodeSections(controls.sectionsOf(text, mark), place, controls.ids, tokenization);
  }

  /** Makes a text safe to be added to a rendered one. */
  marked(content: string, { mark }: Writing): string {
    return this.#controls.marked({ messages: [{ role: 'user', content }] }, mark).messages[0]?.content ?? '';
  }

  #conversationOf(given: readonly ChatMessage[], writing: Writing): Conversation {
    const { tools = [], isJson, skipsThinking, tokenization = TOKENIZATION } = writing;
    const hasTools = tools.length > 0 || given.some(({ toolCalls = [] }) => toolCalls.length > 0);
    const messages = given.map((one) => usualMessage(one, hasTools, tokenization));
    const isNative = !hasTools || this.#nativeFormat(isJson) !== undefined;
    return {
      ...writing.variables,
      ...(skipsThinking && { enable_thinking: false }),
      ...(isNative ? withNativeTools(messages, tools, tokenization) : withToolsAsText(messages, tools, this.#support)),
    };
  }

  #nativeFormat(isJson = false): ToolFormat | undefined {
    const { format } = this.#support;
    // A bare call could not be told from an answer in JSON, and is recognized only if nothing comes before it.
    return (isJson || this.thinks) && format?.isBare === true ? undefined : format;
  }

  get #support(): ToolSupport {
    this.#knownSupport ??= toolSupportOf((conversation) => sampleOf(this.#options, conversation));
    return this.#knownSupport;
  }

  get #controls(): ControlTokens {
    this.#knownControls ??= new ControlTokens({ ...this.#options, delimiters: delimitersOf(this.#options) });
    return this.#knownControls;
  }
}

const usualMessage = (message: ChatMessage, hasTools: boolean, tokenization: Tokenization): ChatMessage => ({
  ...(hasTools && message),
  ...(hasTools && tokenization >= 3 && { toolCalls: message.toolCalls?.map(withUsualSpaces) }),
  role: message.role === 'developer' ? 'system' : message.role,
  content: message.content,
  reasoning: tokenization < 3 ? undefined : message.reasoning,
});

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
