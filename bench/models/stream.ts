import { NAME } from './stage.ts';

export interface Token {
  readonly text: string;
  /** When the client got it, in milliseconds. */
  readonly at: number;
}

export interface Streamed {
  readonly tokens: readonly Token[];
  /** The server's count, which includes tokens without a text of their own. */
  readonly counted: number;
}

interface Chunk {
  readonly choices?: readonly { readonly text: string }[];
  readonly usage?: { readonly completion_tokens: number } | null;
}

/** @param onToken gets the number of tokens so far */
export async function streamCompletion(
  url: string,
  request: object,
  signal: AbortSignal,
  onToken?: (count: number) => Promise<void>,
): Promise<Streamed> {
  const body = JSON.stringify({ ...request, model: NAME, stream: true, stream_options: { include_usage: true } });
  const response = await fetch(`${url}/v1/completions`, { method: 'POST', body, signal });
  if (!response.ok || !response.body) throw new Error(`${url} answered ${response.status}: ${await response.text()}`);
  const tokens: Token[] = [];
  let [rest, counted] = ['', 0];
  for await (const piece of response.body.pipeThrough(new TextDecoderStream())) {
    const events = (rest + piece).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events.filter((one) => one.startsWith('data: {'))) {
      const { choices, usage } = JSON.parse(event.slice('data: '.length)) as Chunk;
      if (choices === undefined) throw new Error(`The answer broke off: ${event}`);
      counted = usage?.completion_tokens ?? counted;
      if (!choices[0]?.text) continue;
      tokens.push({ text: choices[0].text, at: performance.now() });
      await onToken?.(tokens.length);
    }
  }
  return { tokens, counted };
}

export const gapsOf = (tokens: readonly Token[]): number[] =>
  tokens.slice(1).map(({ at }, last) => at - (tokens[last]?.at ?? 0));
