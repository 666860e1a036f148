import { Pool } from 'undici';
import { z } from 'zod';
import type { QueueState } from '../types.ts';

const PROBE_MS = 5_000;
/** A completion may wait this long behind others. */
const SILENCE_MS = 600_000;
/** The longest event has the log probabilities of a whole prompt. */
const MAX_EVENT_CHARACTERS = 2 ** 24;

const models = z.object({ data: z.array(z.object({ id: z.string(), max_model_len: z.int().min(1).nullish() })) });
const failure = z.object({ error: z.object({ message: z.string(), code: z.int() }) });

/** vLLM has answered with an error. */
export class VllmError extends Error {
  override readonly name = 'VllmError';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message.slice(0, 300));
    this.status = status;
  }
}

/** The routes of vLLM that a validator uses. Calls throw VllmError, or the error of the connection or of a malformed answer. */
export class VllmClient {
  readonly #pool: Pool;

  constructor(socketPath: string) {
    // Its server closes idle connections after 5 s, and does not say so.
    this.#pool = new Pool('http://localhost', { socketPath, keepAliveTimeout: 2_000 });
  }

  /** The base and the adapters. It fails while the engine behind the server is dead. */
  async models(): Promise<z.output<typeof models>['data']> {
    await (await this.#request('/health')).dump();
    return models.parse(await (await this.#request('/v1/models')).json()).data;
  }

  async queue(): Promise<QueueState> {
    const lines = (await (await this.#request('/metrics')).text()).split('\n');
    const values = (name: string): number[] =>
      lines.filter((line) => line.startsWith(`vllm:${name}{`)).map((line) => Number(line.split(' ').at(-1)) || 0);
    return {
      waiting: values('num_requests_waiting').reduce((a, b) => a + b, 0),
      cacheUsage: Math.max(0, ...values('kv_cache_usage_perc')),
    };
  }

  async loadAdapter(name: string, path: string): Promise<void> {
    await (await this.#request('/v1/load_lora_adapter', { lora_name: name, lora_path: path })).dump();
  }

  async unloadAdapter(name: string): Promise<void> {
    await (await this.#request('/v1/unload_lora_adapter', { lora_name: name }, undefined, PROBE_MS)).dump();
  }

  /** Resolves when the request is accepted. Events that have arrived together are yielded together. */
  async complete(body: object, signal: AbortSignal): Promise<AsyncIterable<readonly unknown[]>> {
    return eventsOf(await this.#request('/v1/completions', body, signal));
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }

  async #request(path: string, json?: object, signal?: AbortSignal, ms = json ? SILENCE_MS : PROBE_MS) {
    const { statusCode, body } = await this.#pool.request({
      path,
      signal: signal ?? null,
      headersTimeout: ms,
      bodyTimeout: ms,
      method: json ? 'POST' : 'GET',
      ...(json && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(json) }),
    });
    if (statusCode === 200) return body;
    const said = failure.safeParse(await body.json().catch(() => undefined)).data;
    throw new VllmError(statusCode, said?.error.message ?? `${path} has the status ${statusCode}`);
  }
}

async function* eventsOf(body: AsyncIterable<Uint8Array>): AsyncIterable<readonly unknown[]> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const bytes of body) {
    const lines = decoder.decode(bytes, { stream: true }).split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    if (rest.length > MAX_EVENT_CHARACTERS)
      throw new VllmError(400, 'The answer is too large. Ask for fewer logprobs.');
    yield lines.filter((line) => line.startsWith('data: {')).map(eventOf);
  }
}

function eventOf(line: string): unknown {
  const event: object = JSON.parse(line.slice('data: '.length));
  if (!('error' in event)) return event;
  const { code, message } = failure.parse(event).error;
  throw new VllmError(code, message);
}
