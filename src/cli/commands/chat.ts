import { type ChatSettings, Conversation } from '../../client/chat/conversation.ts';
import { withConnection } from '../../client/cluster/connection.ts';
import { CommandError, failed, usageError, withSource } from '../../client/errors.ts';
import { type InferenceOptions, Servers } from '../../client/predict/servers.ts';
import type { LinePrompt } from '../chat/line-prompt.ts';
import { explain } from '../errors.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { jsonText } from '../render/json.ts';

/** Flags of `murmur chat`. */
export interface ChatFlags extends InferenceOptions, ChatSettings, OutputFlags {
  readonly prompt: string | undefined;
}

/** Control characters other than line breaks and tabs, and those that reorder text. With them a model could command a terminal. */
const UNSAFE = /[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu;

/** Prints the answer to a prompt as it is generated, or holds a conversation on a terminal. */
export async function chat(flags: ChatFlags, io: Io): Promise<void> {
  const openPrompt = flags.prompt === undefined ? io.openPrompt : undefined;
  if (openPrompt !== undefined && flags.output === 'json')
    throw usageError('-o json needs a prompt.', `Give one: murmur chat ${flags.model} 'Hello' -o json`);
  const prompt = flags.prompt ?? (openPrompt === undefined ? (await io.readInput()).trimEnd() : undefined);
  if (prompt?.trim() === '') throw usageError('The prompt is empty.', `Give one: murmur chat ${flags.model} 'Hello'`);
  await withConnection(flags, io, async (connection) => {
    const servers = await Servers.of('chat', flags, connection, io);
    const conversation = new Conversation(servers, flags, io.note);
    if (openPrompt === undefined) return answer(conversation, prompt ?? '', flags, io);
    io.err.write(`Chatting with ${flags.model}. Ctrl-C stops an answer, and Ctrl-D ends the chat.\n`);
    await converse(conversation, openPrompt(), flags, io);
  });
}

async function converse(conversation: Conversation, lines: LinePrompt, flags: ChatFlags, io: Io): Promise<void> {
  io.signal.addEventListener('abort', lines.close);
  try {
    for (let turn = await lines.ask(); turn !== undefined; turn = await lines.ask()) {
      const { line, cancelled } = turn;
      if (line.trim() === '') continue;
      try {
        await answer(conversation, line, flags, { ...io, signal: AbortSignal.any([io.signal, cancelled]) });
      } catch (error) {
        io.signal.throwIfAborted();
        if (cancelled.aborted) continue;
        if (!(error instanceof CommandError)) throw error;
        io.err.write(`${explain(error, false)}\n`);
      }
    }
    io.err.write('\n');
  } finally {
    lines.close();
  }
}

async function answer(conversation: Conversation, prompt: string, { model, output }: ChatFlags, io: Io): Promise<void> {
  let isLineOpen = false;
  let isThinking = false;
  const onThought = (text: string): void => {
    if (output === 'json') return;
    io.err.write(`${isThinking ? '' : 'Thinking: '}${text.replace(UNSAFE, '')}`);
    isThinking = true;
  };
  const endThought = (): void => {
    if (isThinking) io.err.write('\n\n');
    isThinking = false;
  };
  const onText = (text: string): void => {
    endThought();
    const safe = text.replace(UNSAFE, '');
    if (output === 'json' || safe === '') return;
    io.out.write(safe);
    isLineOpen = !safe.endsWith('\n');
  };
  const { failure, ...reply } = await conversation.say(prompt, { onText, onThought, signal: io.signal }).finally(() => {
    endThought();
    if (isLineOpen) io.out.write('\n');
  });
  if (failure !== undefined)
    throw failed(`The answer is incomplete. ${withSource(reply.validator, failure)}.`, 'Ask again.');
  if (output === 'json') {
    const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
    io.out.write(jsonText('Completion', { model, ...reply }).replace(UNSAFE, escaped));
  } else if (reply.finishReason === 'length') {
    io.err.write('The answer was cut off at --max-tokens, or at the end of the context.\n');
  }
}
