import { z } from 'zod';
import { type Clock, deadline, sleep, systemClock } from '../../../lib/base/index.ts';
import type { ConnectOptions } from '../chain.ts';
import { ChainError, type ChainErrorReason } from '../errors.ts';
import { batched, chunksOf } from './batches.ts';
import { Http } from './http.ts';

const MAX_BATCH = 40;
/** The waits of a request that is rate limited. Together they outlast a limit that is counted over 10 s. */
const WAITS_MS = [200, 600, 1800, 4000, 4000];
const MAX_WAIT_MS = 30_000;

const answerSchema = z.object({
  id: z.unknown().optional(),
  result: z.unknown().optional(),
  error: z
    .object({ code: z.unknown().optional(), message: z.string().catch(''), data: z.unknown().optional() })
    .nullish(),
});
type Answer = z.infer<typeof answerSchema>;

interface Request {
  readonly method: string;
  readonly params: readonly unknown[];
}

/** The endpoint works, but answered one request with an error. */
export class Refusal extends ChainError {
  /** The endpoint's words. */
  readonly text: string;
  readonly data: unknown;

  constructor(host: string, method: string, text: string, data: unknown) {
    super(reasonOf(text), `${host} refused ${method}: ${text}`);
    this.text = text;
    this.data = data;
  }
}

/** A handler for `catch`: gives `value` if the endpoint refused the request. */
export const ifRefused =
  <T>(value: T) =>
  (error: unknown): T => {
    if (error instanceof Refusal) return value;
    throw error;
  };

function reasonOf(text: string): ChainErrorReason {
  if (/insufficient (funds|balance)/i.test(text) && !/revert/i.test(text)) return 'NoGas';
  if (/revert|out of gas|gas required exceeds|invalid (fe)?opcode|EVM error/i.test(text)) return 'Reverted';
  if (/(header|block|state).*not (found|available)|unknown block|missing trie|OutOfRange|beyond/i.test(text))
    return 'Behind';
  return 'Unreachable';
}

const isRateLimit = ({ error }: Answer): boolean =>
  error != null &&
  !/revert/i.test(error.message) &&
  (error.code === 429 || /rate.?limit|too many requests|request (limit|rate)|per second|quota/i.test(error.message));

/** Sends one request of JSON-RPC, and checks its result. @throws ChainError */
export type Ask = <T>(method: string, params: readonly unknown[], schema: z.ZodType<T>) => Promise<T>;

/** The requests of one operation. Those that are made together are sent as a batch. */
export interface Rpc {
  readonly endpoint: Endpoint;
  readonly ask: Ask;
  throwIfAborted(): void;
}

/** An RPC endpoint, and what was learned about its limits. */
export class Endpoint {
  /** The largest range of blocks for which it gives logs. */
  logSpan = Number.POSITIVE_INFINITY;
  readonly clock: Clock;
  readonly #http: Http;
  readonly #signal: AbortSignal | undefined;
  #batchSize = MAX_BATCH;

  constructor({ rpc, clock = systemClock, signal, timeoutMs = 20_000 }: Omit<ConnectOptions, 'deployment'>) {
    this.clock = clock;
    this.#http = new Http(rpc, clock, timeoutMs);
    this.#signal = signal;
  }

  get host(): string {
    return this.#http.host;
  }

  badAnswer(what: string): ChainError {
    return new ChainError('BadAnswer', `${this.host} ${what}; use another endpoint if this lasts`);
  }

  lacksLog(name: string, block: number): ChainError {
    return this.badAnswer(`lacks the log ${name} of block ${block}, and must keep old logs`);
  }

  behind(what: string): ChainError {
    return new ChainError('Behind', `${this.host} is behind: ${what}; wait, or use another endpoint`);
  }

  open(signal?: AbortSignal): Rpc {
    const send = batched<Request, Answer>(
      () => this.#batchSize,
      (requests) => this.#exchange(requests, signal, 0),
    );
    const ask: Ask = async (method, params, schema) => {
      const { error, result } = await send({ method, params });
      if (error != null) throw new Refusal(this.host, method, this.#http.quote(error.message), error.data);
      const parsed = schema.safeParse(result);
      if (!parsed.success) throw this.badAnswer(`gave a malformed answer to ${method}`);
      return parsed.data;
    };
    const throwIfAborted = () => {
      signal?.throwIfAborted();
      this.#signal?.throwIfAborted();
    };
    return { endpoint: this, ask, throwIfAborted };
  }

  async wait(ms: number, signal: AbortSignal | undefined): Promise<void> {
    const both = deadline(this.clock, [signal, this.#signal]);
    await sleep(this.clock, ms, both.signal).finally(both.done);
  }

  async #exchange(requests: readonly Request[], signal: AbortSignal | undefined, tries: number): Promise<Answer[]> {
    const body = requests.map((request, id) => ({ jsonrpc: '2.0', id, ...request }));
    const isBatch = body.length > 1;
    const reply = await this.#http.post(isBatch ? body : body[0], [signal, this.#signal]);
    const { status, json } = reply;
    const list = Array.isArray(json) ? json.slice(0, body.length) : [json];
    const given = list.flatMap((it) => answerSchema.safeParse(it).data ?? []);
    const answers = body.map(({ id }) => given.find((it) => it.id === id || (!isBatch && it.error != null)));
    const inHalves = async (some: readonly Request[], next: number): Promise<Answer[]> => {
      const all: Answer[] = [];
      for (const half of chunksOf(some, Math.ceil(some.length / 2)))
        all.push(...(await this.#exchange(half, signal, next)));
      return all;
    };

    if (status === 429 || given.some(isRateLimit)) {
      const wait = WAITS_MS[tries];
      if (wait === undefined || reply.retryAfterMs > MAX_WAIT_MS)
        throw new ChainError(
          'RateLimited',
          `${this.host} limits the rate of requests; raise the limit, or use another endpoint`,
        );
      await this.wait(Math.max(wait, reply.retryAfterMs), signal);
      const kept = answers.map((it) => (it === undefined || isRateLimit(it) ? undefined : it));
      const left = requests.filter((_, at) => kept[at] === undefined);
      const again = await inHalves(left, left.length < requests.length ? 0 : tries + 1);
      return kept.flatMap((it) => it ?? again.shift() ?? []);
    }
    const complete = answers.filter((it) => it !== undefined);
    const refusesBatch = isBatch && given.some(({ error }) => /batch/i.test(error?.message ?? ''));
    if (complete.length === body.length && !refusesBatch && (status < 300 || status >= 400)) return complete;
    if (isBatch && (refusesBatch || reply.isTooLarge || status === 413 || (status === 200 && given.length > 0))) {
      if (!reply.isTooLarge) this.#batchSize = Math.min(this.#batchSize, Math.ceil(body.length / 2));
      return inHalves(requests, tries);
    }
    if (status >= 300) {
      const fix = status < 400 ? 'redirects are not followed, so give the final address' : 'check the RPC address';
      throw new ChainError('Unreachable', `${this.host} answered with HTTP status ${status}; ${fix}`);
    }
    throw this.badAnswer(reply.isTooLarge ? 'gave an answer of more than 16 MiB' : 'does not answer in JSON-RPC');
  }
}
