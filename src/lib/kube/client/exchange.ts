import {
  backoffMs,
  type Clock,
  deadline,
  errorMessage,
  type Log,
  type Random,
  silent,
  sleep,
  systemClock,
} from '../../base/index.ts';
import {
  BadResponse,
  ConnectionFailed,
  CredentialsUnavailable,
  DeadlineExceeded,
  errorFor,
  FencedOff,
  KubeError,
  type StatusBody,
} from '../errors.ts';
import type { CallOptions, RawWatchEvent } from './calls.ts';
import { type Fence, open } from './fence.ts';
import { jsonBody } from './json-body.ts';
import { jsonLines, readAll } from './lines.ts';
import type { ServerClock } from './server-clock.ts';
import type { Transport, TransportRequest, TransportResponse } from './transport.ts';

/** Counts the requests of the client. */
export interface RequestMeter {
  answered(request: {
    readonly method: string;
    readonly host: string;
    readonly code: string;
    readonly seconds: number;
  }): void;
}

export interface ExchangeOptions {
  readonly transport: Transport;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
  readonly log?: Log | undefined;
  readonly userAgent?: string | undefined;
  readonly meter?: RequestMeter | undefined;
  /** Writes are sent only while it is open. Default: always. */
  readonly fence?: Fence | undefined;
  /** Aborts every call. */
  readonly signal?: AbortSignal | undefined;
  /** Awaited before the deadline of each call starts, so that a person has time to sign in. */
  readonly signIn?: (() => Promise<void>) | undefined;
  /** Maximum number of attempts of one call. Default 5. */
  readonly attempts?: number | undefined;
  /** Maximum size of a response, except for watches. bytes, default 256 MiB. */
  readonly maxResponseBytes?: number | undefined;
  /** Maximum size of a watch event. bytes, default 16 MiB. */
  readonly maxEventBytes?: number | undefined;
}

/** One request to the API server, and whether it may be repeated. */
export interface Call extends CallOptions {
  readonly attempt: string;
  readonly method: TransportRequest['method'];
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string | undefined;
  /** Repeating the request is harmless, so it is retried even if it may have been done. */
  readonly idempotent: boolean;
}

/** Sends requests, with deadlines, retries, the fence and errors. {@link Client} is built on it. */
export class Exchange {
  readonly #options: ExchangeOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #log: Log;
  readonly #serverClock: ServerClock;

  constructor(options: ExchangeOptions, serverClock: ServerClock) {
    this.#serverClock = serverClock;
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? Math.random;
    this.#log = options.log ?? silent;
  }

  /** Sends a read request, with retries. */
  read(call: Call): Promise<unknown> {
    return this.#call(call, open);
  }

  /** Sends a write request. It fails if the fence is closed, and is aborted when the fence closes. */
  write(call: Call): Promise<unknown> {
    return this.#call(call, this.#options.fence ?? open);
  }

  /** Opens a stream of JSON lines; see {@link Client.watch}. It fails if nothing is received for `idleMs`. */
  async stream(call: Call, idleMs: number, signal: AbortSignal): Promise<AsyncIterable<readonly RawWatchEvent[]>> {
    if (this.#options.signIn !== undefined) await this.#signIn();
    const { attempt } = call;
    const silence = () =>
      new ConnectionFailed(
        { attempt, code: 0 },
        `nothing was received for ${idleMs} ms, so the connection is probably dead`,
      );
    const guard = deadline(this.#clock, [signal, this.#options.signal]);
    const openMs = Math.min(idleMs, call.deadlineMs ?? 15_000);
    let cancelIdle = this.#clock.after(openMs, () =>
      guard.abort(new DeadlineExceeded({ attempt, code: 0 }, `no response within ${openMs} ms`)),
    );
    const alive = () => {
      cancelIdle();
      cancelIdle = this.#clock.after(idleMs, () => guard.abort(silence()));
    };
    const finish = () => {
      cancelIdle();
      guard.done();
    };
    let response: TransportResponse;
    try {
      response = await this.#send(call, guard.signal, { streaming: true });
      if (response.status >= 400) throw await this.#statusError(attempt, response);
      alive();
    } catch (error) {
      finish();
      throw guard.signal.aborted && !(error instanceof CredentialsUnavailable) ? guard.signal.reason : error;
    }
    const lines = jsonLines(response.body, this.#options.maxEventBytes ?? 16 * 2 ** 20);
    const generator = (async function* () {
      try {
        for await (const batch of lines) {
          alive();
          yield batch as RawWatchEvent[];
        }
      } catch (error) {
        if (guard.signal.aborted) throw guard.signal.reason;
        throw error instanceof KubeError
          ? error
          : new ConnectionFailed({ attempt, code: 0, cause: error }, errorMessage(error));
      } finally {
        finish();
        guard.abort(new Error('the watch is no longer read'));
      }
    })();
    const close = async () => {
      // Also needed if no event was ever read: a generator that was not started does not run its `finally`.
      finish();
      guard.abort(new Error('the watch is no longer read'));
      await generator.return(undefined).catch(() => undefined);
      return { done: true as const, value: undefined };
    };
    return { [Symbol.asyncIterator]: () => ({ next: () => generator.next(), return: close }) };
  }

  async #call(call: Call, fence: Fence): Promise<unknown> {
    if (this.#options.signIn !== undefined) await this.#signIn();
    const { attempt } = call;
    const gate = () => {
      if (fence.remainingMs() > 0) return;
      throw new FencedOff(
        { attempt, code: 0 },
        'not sent, since this process is not the leader. It is retried when it is',
      );
    };
    gate();
    const allowedMs = fence.remainingMs();
    const requestedMs = call.deadlineMs ?? 30_000;
    const ms = Math.min(requestedMs, allowedMs);
    const guard = deadline(this.#clock, [call.signal, this.#options.signal], ms, () =>
      allowedMs < requestedMs
        ? new FencedOff(
            { attempt, code: 0 },
            'aborted, since the lease was not renewed in time. The write may have been done',
          )
        : new DeadlineExceeded({ attempt, code: 0 }, `no response within ${ms} ms. A write may have been done`),
    );
    try {
      for (let tries = 1; ; tries += 1) {
        try {
          return await this.#once(call, guard.signal, fence === open ? undefined : gate);
        } catch (error) {
          if (error instanceof CredentialsUnavailable) throw error;
          if (guard.signal.aborted) throw guard.signal.reason;
          if (!(error instanceof KubeError) || tries >= (this.#options.attempts ?? 5) || !this.#mayRetry(call, error))
            throw error;
          const delay = error.retryAfterMs ?? backoffMs(tries - 1, 100, 5000);
          this.#log.debug({ attempt, tries, delay, err: errorMessage(error) }, 'the request failed, retrying');
          await sleep(this.#clock, delay * (1 + 0.5 * this.#random()), guard.signal);
        }
      }
    } finally {
      guard.done();
    }
  }

  async #signIn(): Promise<void> {
    try {
      await this.#options.signIn?.();
    } catch (cause) {
      this.#options.signal?.throwIfAborted();
      throw new CredentialsUnavailable({ attempt: 'get credentials', code: 0, cause }, errorMessage(cause));
    }
  }

  #mayRetry(call: Call, error: KubeError): boolean {
    if (error instanceof FencedOff) return false;
    switch (error.code) {
      case 429:
        return true;
      case 503:
        // Without Retry-After, the error may come from a proxy after the server has handled the request.
        return call.idempotent || error.retryAfterMs !== undefined;
      case 401:
      case 0:
      case 500:
      case 502:
      case 504:
        return call.idempotent || error.code === 401;
      default:
        return false;
    }
  }

  async #once(call: Call, signal: AbortSignal, gate: (() => void) | undefined): Promise<unknown> {
    const response = await this.#send(call, signal, { streaming: false, gate });
    if (response.status >= 400) throw await this.#statusError(call.attempt, response);
    const text = await this.#text(call.attempt, response);
    try {
      return JSON.parse(text);
    } catch (cause) {
      throw new BadResponse(
        { attempt: call.attempt, code: response.status, cause },
        `the response is not JSON: ${text.slice(0, 200)}`,
      );
    }
  }

  async #send(
    call: Call,
    signal: AbortSignal,
    how: Pick<TransportRequest, 'streaming' | 'gate'>,
  ): Promise<TransportResponse> {
    const { transport, meter, userAgent } = this.#options;
    const started = this.#clock.monotonic();
    const sentAt = this.#clock.now();
    let code = '<error>';
    try {
      const response = await transport.request({
        method: call.method,
        path: call.path,
        headers: {
          accept: 'application/json',
          'user-agent': userAgent ?? 'kube-runtime-ts',
          ...(call.body === undefined ? {} : { 'content-type': call.contentType ?? 'application/json' }),
        },
        body: call.body === undefined ? undefined : jsonBody(call.body),
        signal,
        ...how,
      });
      code = String(response.status);
      this.#serverClock.observe(response.date, sentAt, this.#clock.now());
      return response;
    } catch (cause) {
      if (signal.aborted || cause instanceof KubeError) throw cause;
      throw new ConnectionFailed(
        { attempt: call.attempt, code: 0, cause },
        `no response from ${transport.host}: ${errorMessage(cause)}`,
      );
    } finally {
      const seconds = (this.#clock.monotonic() - started) / 1000;
      meter?.answered({ method: call.method, host: transport.host, code, seconds });
    }
  }

  async #text(attempt: string, response: TransportResponse): Promise<string> {
    try {
      return await readAll(response.body, this.#options.maxResponseBytes ?? 256 * 2 ** 20);
    } catch (cause) {
      if (cause instanceof RangeError) throw new BadResponse({ attempt, code: response.status, cause }, cause.message);
      throw new ConnectionFailed({ attempt, code: 0, cause }, `the response was interrupted: ${errorMessage(cause)}`);
    }
  }

  async #statusError(attempt: string, response: TransportResponse): Promise<KubeError> {
    const text = await this.#text(attempt, response);
    let status: StatusBody;
    try {
      const parsed: unknown = JSON.parse(text);
      status = typeof parsed === 'object' && parsed !== null ? (parsed as StatusBody) : { message: text.slice(0, 500) };
    } catch {
      status = { message: text.trim().slice(0, 500) };
    }
    if (response.status === 401) this.#options.transport.refreshCredentials();
    return errorFor({
      attempt,
      code: response.status,
      status,
      retryAfterMs: retryAfterMs(response.retryAfter, status, this.#clock),
    });
  }
}

/** Retry-After in seconds or as a date (RFC 9110 10.2.3), else the Status' own hint. */
function retryAfterMs(header: string | undefined, status: StatusBody, clock: Clock): number | undefined {
  if (header !== undefined) {
    const seconds = Number(header);
    const ms = Number.isFinite(seconds) ? seconds * 1000 : Date.parse(header) - clock.now();
    if (Number.isFinite(ms) && ms >= 0) return ms;
  }
  const seconds = status.details?.retryAfterSeconds;
  return seconds === undefined || seconds <= 0 ? undefined : seconds * 1000;
}
