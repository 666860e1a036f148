import { commonLength, deepEqual } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Tokenizer } from '../checkpoint/index.ts';
import { ControlTokens, markFor } from './control-tokens.ts';
import type { ChatMessage, DecoderModel } from './types.ts';

export interface ChatOptions {
  readonly tokenizer: Tokenizer;
  /** The source of the chat template. */
  readonly source: string;
  /** See `loadChatTemplate`. */
  readonly render: (messages: readonly ChatMessage[], addGenerationPrompt: boolean) => string;
  /** The texts of `eos_token` and the like, and of all end tokens. */
  readonly namedTokens: readonly string[];
}

/** The one way from messages to tokens, for training and serving. */
export function chatOf(options: ChatOptions): Pick<DecoderModel, 'chat' | 'answer'> {
  const { tokenizer, source, render } = options;
  let known: ControlTokens | undefined;
  const controlTokens = (): ControlTokens => {
    known ??= new ControlTokens({ tokenizer, source, delimiters: delimitersOf(options) });
    return known;
  };

  /** The tokens of messages, and their text with marks. */
  function write(given: readonly ChatMessage[], addGenerationPrompt: boolean, mark = markFor(given)) {
    const messages = given.map(({ role, content }) => ({ role: role === 'developer' ? 'system' : role, content }));
    const plain = render(messages, addGenerationPrompt);
    const controls = controlTokens();
    const marked = controls.marked(messages, mark);
    const text = deepEqual(marked, messages) ? plain : render(marked, addGenerationPrompt);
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
    chat: (messages, { addGenerationPrompt, tokenization }) =>
      tokenization === 1
        ? tokenizer.encode(render(messages, addGenerationPrompt), { addSpecialTokens: false, tokenization })
        : write(messages, addGenerationPrompt).tokens,
    answer(before, content) {
      const withAnswer = (answer: string) => [...before, { role: 'assistant', content: answer }];
      const mark = markFor(withAnswer(content));
      const { text, tokens } = write(withAnswer(content), false, mark);
      const prompt = before.length === 0 ? undefined : write(before, true, mark);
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
function delimitersOf({ render, namedTokens }: ChatOptions): string {
  const turns = ['system', 'user', 'assistant', 'user'].map((role) => ({ role, content: 'a' }));
  const samples = [turns, turns.slice(1)].map((messages) => {
    try {
      return render(messages, false);
    } catch (error) {
      // Some templates refuse a system message, and some need one.
      if (error instanceof BadInputError) return '';
      throw error;
    }
  });
  return [...namedTokens, ...samples].join('\n');
}
