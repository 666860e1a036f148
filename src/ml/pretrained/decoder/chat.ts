import { answerTokens, continuedTokens } from './chat-answer.ts';
import { type ChatOptions, ChatWriter } from './chat-writer.ts';
import { markFor } from './control-tokens.ts';
import { thoughtStateAfter, thoughtText } from './thoughts.ts';
import { asGenerated } from './tools/generated-call.ts';
import type { DecoderModel } from './types.ts';

/** The one way from messages to tokens, for training and serving. */
export function chatOf(options: ChatOptions): Pick<DecoderModel, 'chat' | 'toolFormat' | 'answer' | 'thinks'> {
  const { tokenizer, render } = options;
  const writer = new ChatWriter(options);
  return {
    thinks: writer.thinks,
    chat(messages, prompt) {
      const { addGenerationPrompt, tokenization } = prompt;
      if (tokenization === 1) {
        const text = render({ messages: messages.map(({ reasoning: _, ...known }) => known) }, addGenerationPrompt);
        return tokenizer.encode(text, { addSpecialTokens: false, tokenization });
      }
      const writing = { ...prompt, mark: markFor([messages, prompt]) };
      if (prompt.continues === true)
        return continuedTokens(writer, messages, { ...writing, addGenerationPrompt: false });
      const { text, tokens } = writer.write(messages, writing);
      if (!(prompt.skipsThinking && writer.thinks && thoughtStateAfter(text) === 'open')) return tokens;
      // Some templates have no switch, and always begin a thought.
      return writer.encode(text + thoughtText('', 'open'), 'first', writing);
    },
    toolFormat: (isJson) => writer.toolFormat(isJson),
    answer(before, content, { reasoning, toolCalls, ...prompt } = {}) {
      const messages = [...before, { role: 'assistant', content, reasoning, toolCalls }].map((one) => ({
        ...one,
        toolCalls: one.toolCalls?.map((call) => asGenerated(call, prompt.tools)),
      }));
      const writing = { ...prompt, mark: markFor([messages, prompt]) };
      return answerTokens(writer, messages.slice(0, -1), { role: 'assistant', content, ...messages.at(-1) }, writing);
    },
  };
}
