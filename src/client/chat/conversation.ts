/** A conversation with a language model. A model without a chat template continues each prompt by itself. */
import { randomInt } from 'node:crypto';
import { usageError } from '../errors.ts';
import { modelId } from '../predict/describe.ts';
import { RejectedError, type Server, type Servers } from '../predict/servers.ts';
import { type Completion, type CompletionRequest, streamCompletion } from './stream-completion.ts';

/** The default of the route for completions is 16 tokens, which is less than a sentence. */
const COMPLETION_TOKENS = 256;

export interface ChatSettings {
  readonly model: string;
  readonly version?: string;
  readonly system?: string;
  readonly maxTokens?: number;
  readonly temperature?: number;
  readonly seed?: number;
}

/** A completion, and who made it. */
export interface Reply extends Completion {
  readonly validator: string;
  readonly version: Server['metadata']['version'];
}

type Listener = Omit<CompletionRequest, 'body'>;

export class Conversation {
  readonly #servers: Servers;
  readonly #settings: ChatSettings;
  readonly #note: (text: string) => void;
  #history: readonly { readonly role: string; readonly content: string }[] = [];
  #hasTemplate = true;

  constructor(servers: Servers, settings: ChatSettings, note: (text: string) => void) {
    this.#servers = servers;
    this.#settings = settings;
    this.#note = note;
  }

  /** Only complete answers are remembered. @throws CommandError */
  async say(prompt: string, listener: Listener): Promise<Reply> {
    const { model, system, maxTokens } = this.#settings;
    const first = system === undefined ? [] : [{ role: 'system', content: system }];
    for (let history = this.#history; this.#hasTemplate; ) {
      const turns = [...history, { role: 'user', content: prompt }];
      try {
        const reply = await this.#complete(() => ({ messages: [...first, ...turns], max_tokens: maxTokens }), listener);
        if (history.length < this.#history.length) this.#note('The oldest messages no longer fit, and are left out.');
        if (reply.failure === undefined) this.#history = [...turns, { role: 'assistant', content: reply.text }];
        return reply;
      } catch (error) {
        const code = error instanceof RejectedError ? error.code : undefined;
        if (history.length > 0 && code === 'context_length_exceeded') history = history.slice(2);
        else if (code !== 'no_chat_template') throw error;
        else if (system !== undefined)
          throw usageError(
            `Model ${model} has no chat template, so it takes no system message.`,
            'Leave out --system.',
          );
        else {
          this.#hasTemplate = false;
          this.#note(`Model ${model} has no chat template, so it continues the text.`);
        }
      }
    }
    return this.#complete(({ metadata: { contextLength = COMPLETION_TOKENS } }) => {
      return { prompt, max_tokens: maxTokens ?? Math.min(COMPLETION_TOKENS, Math.ceil(contextLength / 4)) };
    }, listener);
  }

  #complete(fieldsFor: (server: Server) => object, listener: Listener): Promise<Reply> {
    // A Model that signs every answer needs a seed.
    const { temperature, seed = randomInt(2 ** 32) } = this.#settings;
    return this.#servers.ask(async (server) => {
      const body = { model: modelId(this.#settings), temperature, seed, ...fieldsFor(server) };
      const result = await streamCompletion(server, { ...listener, body });
      if ('refusal' in result) return result;
      return { value: { ...result.value, validator: server.pod, version: server.metadata.version } };
    }, listener.signal);
  }
}
