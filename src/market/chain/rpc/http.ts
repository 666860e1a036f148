import type { ProxyAgent } from 'undici';
import { bypassesProxy, type Clock, deadline, httpProxyOf, withoutBrackets } from '../../../lib/base/index.ts';
import { ChainError } from '../errors.ts';

const MAX_ANSWER_BYTES = 16 * 2 ** 20;

type Environment = Readonly<Record<string, string | undefined>>;

interface Post {
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: string;
  readonly signal: AbortSignal;
  readonly redirect: 'manual';
}

export interface HttpAnswer {
  readonly status: number;
  /** Undefined if it is not JSON, or too large. */
  readonly json: unknown;
  readonly isTooLarge: boolean;
  readonly retryAfterMs: number;
}

/** Posts JSON to one address, and follows no redirect. The address may contain a key, so only its host is shown. */
export class Http {
  readonly host: string;
  readonly #url: URL;
  readonly #headers: Record<string, string> = { 'content-type': 'application/json' };
  readonly #secrets: readonly string[];
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #proxy: URL | undefined;
  #agent: ProxyAgent | undefined;

  constructor(address: string, clock: Clock, timeoutMs: number, env: Environment = process.env) {
    const url = URL.parse(address.trim());
    if (url === null || !['http:', 'https:'].includes(url.protocol))
      throw new ChainError('Unreachable', 'the RPC address is not valid; it must begin with http:// or https://');
    const parts = [url.username, url.password, ...url.pathname.split('/'), ...url.searchParams.values()];
    this.#secrets = parts.filter((part) => part.length >= 4);
    if (url.username !== '' || url.password !== '')
      this.#headers.authorization = `Basic ${Buffer.from(unescape(`${url.username}:${url.password}`), 'latin1').toString('base64')}`;
    url.username = '';
    url.password = '';
    this.host = url.host;
    this.#url = url;
    this.#proxy = proxyFor(url, env);
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** A text of the endpoint, made fit to be shown. It may quote the address. */
  quote(text: string): string {
    const hidden = this.#secrets.reduce((rest, secret) => rest.replaceAll(secret, '...'), text.slice(0, 2000));
    return hidden.replace(/[^ -~]+/g, ' ').slice(0, 200);
  }

  async post(body: unknown, signals: readonly (AbortSignal | undefined)[]): Promise<HttpAnswer> {
    const late = () =>
      new ChainError(
        'Unreachable',
        `${this.host} did not answer within ${this.#timeoutMs / 1000} s; check the endpoint`,
      );
    const { signal, done } = deadline(this.#clock, signals, this.#timeoutMs, late);
    try {
      const init = { method: 'POST', headers: this.#headers, body: JSON.stringify(body), signal };
      const send = () => this.#send({ ...init, redirect: 'manual' });
      // The endpoint may have closed an idle connection just now. Every request can be repeated.
      const response = await send().catch(send);
      const text = await textOf(response);
      const retryAfterMs = 1000 * Number(response.headers.get('retry-after')) || 0;
      return { status: response.status, json: parse(text), isTooLarge: text === undefined, retryAfterMs };
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      const cause = error instanceof Error && error.cause instanceof Error ? error.cause : undefined;
      const why = cause !== undefined && 'code' in cause ? String(cause.code) : (cause?.message ?? 'no connection');
      const fix =
        this.#proxy === undefined ? '' : `, and that the proxy ${this.#proxy.host} allows it or NO_PROXY has it`;
      throw new ChainError(
        'Unreachable',
        `${this.host} cannot be reached (${this.quote(why)}); check the RPC address${fix}`,
      );
    } finally {
      done();
    }
  }

  async #send(init: Post): Promise<Response> {
    if (this.#proxy === undefined) return fetch(this.#url, init);
    const undici = await import('undici');
    this.#agent ??= new undici.ProxyAgent({ uri: this.#proxy.href, allowH2: false, proxyTls: { allowH2: false } });
    return (await undici.fetch(this.#url, { ...init, dispatcher: this.#agent })) as unknown as Response;
  }
}

/** @throws ChainError if the variable cannot be used */
function proxyFor({ protocol, hostname, port }: URL, env: Environment): URL | undefined {
  const variable = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  const [name, usualPort] = protocol === 'https:' ? ['HTTPS_PROXY', '443'] : ['HTTP_PROXY', '80'];
  if (variable(name) === '' || bypassesProxy(withoutBrackets(hostname), port || usualPort, variable('NO_PROXY')))
    return undefined;
  const proxy = httpProxyOf(variable(name));
  if (proxy !== undefined) return proxy;
  throw new ChainError(
    'Unreachable',
    `${name} is not like http://HOST:PORT; correct it, or add ${hostname} to NO_PROXY`,
  );
}

async function textOf(response: Response): Promise<string | undefined> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const part of response.body ?? []) {
    size += part.byteLength;
    if (size > MAX_ANSWER_BYTES) return undefined;
    parts.push(part);
  }
  return Buffer.concat(parts).toString('utf8');
}

function parse(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined; // an error page
  }
}
