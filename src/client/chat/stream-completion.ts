/** Reads a completion from one validator, as server-sent events in OpenAI's format. */
import { z } from 'zod';
import { errorIn, parseJson, type Result, readBytes, refusedWith, send, unanswered } from '../pod/exchange.ts';
import { count, printableText } from '../pod/shapes.ts';
import { INFERENCE_TIMEOUT_MS, type Server } from '../predict/servers.ts';

const MAX_EVENT_LENGTH = 1024 * 1024;
const MAX_TEXT_LENGTH = 16 * 1024 * 1024;

const event = z.object({
  choices: z.array(
    z.object({
      text: z.string().optional(),
      delta: z.object({ content: z.string().nullish(), reasoning_content: z.string().optional() }).optional(),
      finish_reason: printableText(32).nullish(),
    }),
  ),
  usage: z.object({ prompt_tokens: count, completion_tokens: count }).nullish(),
});
const coded = z.object({ error: z.object({ code: z.string() }) });

export interface Completion {
  readonly text: string;
  /** What the model has thought before it. */
  readonly reasoning?: string | undefined;
  /** `stop`, or `length` if the text was cut off. */
  readonly finishReason?: string | undefined;
  readonly usage?: { readonly promptTokens: number; readonly completionTokens: number } | undefined;
  /** Why the stream ended before the text was complete. */
  readonly failure?: string;
}

export interface CompletionRequest {
  /** With `messages` or `prompt`. */
  readonly body: object;
  readonly onText: (text: string) => void;
  readonly onThought?: (text: string) => void;
  readonly signal: AbortSignal;
}

/**
 * An answer may take any time, as long as pieces of it arrive. It is a refusal only if no text has arrived, so another validator can start.
 * Throws only when `signal` is aborted.
 */
export async function streamCompletion(server: Server, request: CompletionRequest): Promise<Result<Completion>> {
  const { body, onText, signal } = request;
  const stop = new AbortController();
  const silence = setTimeout(() => stop.abort(new Error('it has sent nothing for 5 min')), INFERENCE_TIMEOUT_MS);
  let all: Completion = { text: '' };
  try {
    const answer = await send(server, {
      path: 'messages' in body ? '/v1/chat/completions' : '/v1/completions',
      accept: 'text/event-stream',
      body: JSON.stringify({ ...body, stream: true, stream_options: { include_usage: true } }),
      isSlow: true,
      signal: AbortSignal.any([signal, stop.signal]),
    });
    if (answer.status !== 200) {
      const bytes = await readBytes(answer.body, MAX_EVENT_LENGTH);
      return { ...refusedWith(answer.status, bytes), code: coded.safeParse(parseJson(bytes)).data?.error.code };
    }
    for await (const data of dataOf(answer.body)) {
      silence.refresh();
      if (data === '[DONE]') return { value: all };
      const parsed = event.safeParse(parseJson(Buffer.from(data))).data;
      if (parsed === undefined) throw new Error(errorIn(Buffer.from(data)) ?? 'its answer has an unexpected format');
      const {
        choices: [choice],
        usage,
      } = parsed;
      const text = choice?.delta?.content ?? choice?.text ?? '';
      const thought = choice?.delta?.reasoning_content ?? '';
      const reasoning = (all.reasoning ?? '') + thought;
      if (all.text.length + text.length + reasoning.length > MAX_TEXT_LENGTH) throw new Error('its answer is too long');
      all = {
        text: all.text + text,
        ...(reasoning !== '' && { reasoning }),
        finishReason: choice?.finish_reason ?? all.finishReason,
        usage: usage ? { promptTokens: usage.prompt_tokens, completionTokens: usage.completion_tokens } : all.usage,
      };
      if (thought !== '') request.onThought?.(thought);
      if (text !== '') onText(text);
    }
    throw new Error('the connection was closed');
  } catch (error) {
    const refused = unanswered(error, signal);
    return all.text === '' ? refused : { value: { ...all, failure: refused.refusal } };
  } finally {
    clearTimeout(silence);
    stop.abort();
  }
}

/** The data of each event. Validators send it on one line. */
async function* dataOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const bytes of body) {
    const lines = (rest + decoder.decode(bytes, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > MAX_EVENT_LENGTH) throw new Error('its answer has an unexpected format');
    for (const line of lines) if (line.startsWith('data:')) yield line.slice('data:'.length).trim();
  }
}
