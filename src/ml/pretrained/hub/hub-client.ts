import { unescape as unescapeUrl } from 'node:querystring';
import { DEFAULT_HUB } from '../../../api/index.ts';
import { type Clock, deadline } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { PretrainedError } from '../errors.ts';

const STALL_MS = 30_000;
const FIELDS = {
  repository: 'architecture.pretrained.hub',
  endpoint: 'architecture.pretrained.endpoint',
  token: 'architecture.pretrained.tokenSecretRef',
};

export interface HubResponse {
  readonly status: number;
  /** By name in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: AsyncIterable<Uint8Array>;
}

/** A GET request that follows redirects, but does not send `authorization` to another origin. The signal also ends the body. */
export type HubFetch = (
  url: URL,
  options: { readonly headers: Readonly<Record<string, string>>; readonly signal: AbortSignal },
) => Promise<HubResponse>;

export interface HubOptions {
  readonly repository: string;
  readonly revision?: string | undefined;
  readonly endpoint?: string | undefined;
  /** Called for each request, since a token may appear or change at any time. */
  readonly token: () => Promise<string | undefined>;
  /** Where the user has set these, for messages. Default: in `architecture.pretrained`. */
  readonly fields?: Partial<typeof FIELDS>;
  readonly fetch: HubFetch;
  readonly clock: Clock;
  /** A request fails when nothing has arrived for this long. Default: 30 s. */
  readonly stallMs?: number;
}

export interface HubRequest {
  /** For messages, such as `revision main`. */
  readonly what: string;
  /** Position of the first byte that is wanted. */
  readonly from?: number;
  /** Position after the last byte that is wanted. A proxy may send more. */
  readonly to?: number | undefined;
  readonly signal: AbortSignal;
  readonly onHeaders?: (headers: HubResponse['headers']) => void;
}

/** Sends requests about one repository, and turns all failures into PretrainedErrors without secrets. */
export class HubClient {
  readonly #options: HubOptions;
  readonly #endpoint: URL;
  readonly #fields: typeof FIELDS;

  constructor(options: HubOptions) {
    this.#options = options;
    this.#fields = { ...FIELDS, ...options.fields };
    const endpoint = URL.parse(options.endpoint ?? DEFAULT_HUB);
    if (endpoint === null)
      throw new PretrainedError('HubUnreachable', `${this.#fields.endpoint} is not a URL. Correct it.`);
    this.#endpoint = endpoint;
  }

  get name(): string {
    return `${this.#options.repository} on ${this.#endpoint.host}`;
  }

  url(path: string): URL {
    const { origin, pathname } = this.#endpoint;
    return new URL(`${origin}${pathname.endsWith('/') ? pathname : `${pathname}/`}${path}`);
  }

  /** The whole body. */
  async bytes(url: URL, maxBytes: number, request: HubRequest): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    let size = 0;
    for await (const part of this.stream(url, request)) {
      size += part.length;
      if (size > maxBytes) throw this.unreachable(request.what, `the answer has more than ${maxBytes} bytes`);
      parts.push(part);
    }
    return Buffer.concat(parts);
  }

  async *stream(url: URL, { what, from = 0, to, signal, onHeaders }: HubRequest): AsyncIterable<Uint8Array> {
    const { fetch, clock, stallMs = STALL_MS } = this.#options;
    const authorization = url.origin === this.#endpoint.origin ? await this.#authorization() : undefined;
    const range = `bytes=${from}-${to === undefined ? '' : to - 1}`;
    const headers = { ...(authorization && { authorization }), ...((from > 0 || to !== undefined) && { range }) };
    const request = deadline(clock, [signal]);
    const watch = () =>
      clock.after(stallMs, () => request.abort(this.unreachable(what, `nothing came for ${stallMs / 1000} s`)));
    let unwatch = watch();
    try {
      const response = await fetch(url, { headers, signal: request.signal });
      if (response.status !== 200 && response.status !== 206) throw this.#refusal(response, what, authorization);
      onHeaders?.(response.headers);
      // Some proxies ignore the range, and send the file from its start.
      const start = response.status === 200 ? 0 : /^bytes (\d+)-/.exec(String(response.headers['content-range']))?.[1];
      let skip = from - Number(start);
      if (!(skip >= 0)) throw this.unreachable(what, 'it has sent another range than was asked for');
      for await (const part of response.body) {
        unwatch();
        if (skip < part.length) yield part.subarray(skip);
        skip = Math.max(0, skip - part.length);
        unwatch = watch();
      }
    } catch (error) {
      request.signal.throwIfAborted();
      // The message of a network error may quote a signed address or a header.
      throw error instanceof PretrainedError ? error : this.unreachable(what, errorCode(error) ?? 'the request failed');
    } finally {
      unwatch();
      request.abort(new Error('the answer is no longer read'));
      request.done();
    }
  }

  unreachable(what: string, why: string): PretrainedError {
    return new PretrainedError(
      'HubUnreachable',
      `Could not get ${what} of ${this.name}: ${why}. Check ${this.#fields.endpoint}, HTTPS_PROXY of the validators, and that they may connect to the hub.`,
    );
  }

  async #authorization(): Promise<string | undefined> {
    const token = (await this.#options.token())?.trim() ?? '';
    if (/[^!-~]/.test(token)) {
      throw new PretrainedError(
        'HubAccessDenied',
        'The Secret of architecture.pretrained.tokenSecretRef has characters that no token has. Store only the token under its key.',
      );
    }
    if (token !== '') return `Bearer ${token}`;
    const { username, password } = this.#endpoint;
    if (username === '' && password === '') return undefined;
    return `Basic ${Buffer.from(`${unescapeUrl(username)}:${unescapeUrl(password)}`).toString('base64')}`;
  }

  #refusal({ status, headers }: HubResponse, what: string, authorization: string | undefined): PretrainedError {
    if (status === 404) {
      return new PretrainedError(
        'PretrainedNotFound',
        `${this.name} does not exist, or has no ${what}. Check ${this.#fields.repository} and revision.`,
      );
    }
    if (status !== 401 && status !== 403) return this.unreachable(what, `the answer has status ${status}`);
    // The hub does not tell strangers whether a private repository exists.
    const problem =
      headers['x-error-code'] === 'GatedRepo'
        ? 'is gated. Accept its terms on the hub'
        : `is private, gated or does not exist (status ${status}). Check ${this.#fields.repository}`;
    const fix =
      authorization === undefined
        ? `put an access token into the Secret that ${this.#fields.token} names`
        : `check that the token of ${this.#fields.token} is valid and may read it`;
    return new PretrainedError('HubAccessDenied', `${this.name} ${problem}, and ${fix}.`);
  }
}
