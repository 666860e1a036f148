/** HTTP requests to a validator, through the API server's pod proxy. See `forward-fallback.ts` for where that fails. */
import { Readable } from 'node:stream';
import type { z } from 'zod';
import { PORTS } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import type { Transport, TransportResponse } from '../../lib/kube/index.ts';
import { CommandError, reasonOf } from '../errors.ts';

const DEFAULT_TIMEOUT_MS = 15_000;
/** Largest JSON answer that is accepted. */
export const MAX_JSON_BYTES = 16 * 1024 * 1024;

/** The pod to send a request to, and the connection to its API server. */
export interface Pod {
  readonly transport: Transport;
  readonly namespace: string;
  readonly pod: string;
  /** That of the Model which is asked. Without it, a GET has the one that the connection finds. */
  readonly apiKey?: string | undefined;
}

/** A request to a validator. */
export interface PodRequest {
  /** Path and query at the validator. */
  readonly path: string;
  readonly accept: string;
  /** JSON to POST. Without it the request is a GET. */
  readonly body?: string;
  /** Further headers. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Largest answer that is accepted. */
  readonly maxBytes: number;
  /** Milliseconds. Default: 15 s. */
  readonly timeoutMs?: number;
  /** The validator computes for long, so a late answer does not mean that the route is blocked. */
  readonly isSlow?: boolean;
  readonly signal: AbortSignal;
}

/** The API server's path for a path of the validator. */
const proxied = ({ namespace, pod }: Pod, path: string): string =>
  `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}:${PORTS.http}/proxy${path}`;

const PROXY_PATH = new RegExp(`^/api/v1/namespaces/([^/]+)/pods/([^/]+):${PORTS.http}/proxy(/.*)$`);

/** The reverse of `proxied`. Undefined for other paths of the API server. */
export function unproxied(apiPath: string): (Omit<Pod, 'transport'> & { readonly path: string }) | undefined {
  const [, namespace, pod, path] = PROXY_PATH.exec(apiPath) ?? [];
  if (namespace === undefined || pod === undefined || path === undefined) return undefined;
  return { namespace: decodeURIComponent(namespace), pod: decodeURIComponent(pod), path };
}

/** The header with an API key. The API server drops Authorization. Headers are written as Latin-1. */
export const keyHeaders = (apiKey: string | undefined): Readonly<Record<string, string>> =>
  apiKey === undefined ? {} : { 'x-api-key': Buffer.from(apiKey).toString('latin1') };

/** Returns status, headers and body. Rejects if there is no answer, or it is too large or too late. */
export async function exchange(
  pod: Pod,
  { maxBytes, timeoutMs = DEFAULT_TIMEOUT_MS, ...request }: PodRequest,
): Promise<Pick<TransportResponse, 'status' | 'headers'> & { readonly bytes: Buffer }> {
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(timeoutMs)]);
  const { status, headers, body } = await send(pod, { ...request, signal });
  return { status, ...(headers && { headers }), bytes: await readBytes(body, maxBytes) };
}

/** The API server does not let this user reach validators. Their own 403 ends in `ForwardFallback`. */
export class ProxyForbidden extends CommandError {
  constructor(verb: 'get' | 'create', namespace: string) {
    super(
      'failed',
      `This needs the permission to ${verb} pods/proxy in namespace ${namespace}.`,
      'Ask an administrator for that permission. murmur doctor lists all that you lack.',
    );
  }
}

/** Returns as soon as the answer begins. The caller limits its time and size. @throws ProxyForbidden */
export async function send(
  pod: Pod,
  { path, accept, body: sent, signal, ...options }: Omit<PodRequest, 'maxBytes' | 'timeoutMs'>,
): Promise<TransportResponse> {
  const headers = { accept, ...keyHeaders(pod.apiKey), ...options.headers };
  const answer = await pod.transport.request({
    path: proxied(pod, path),
    ...(sent === undefined
      ? { method: 'GET', headers }
      : { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body: sent }),
    signal,
    streaming: options.isSlow === true,
  });
  if (answer.status !== 400 && answer.status !== 403) return answer;
  const bytes = await readBytes(answer.body, MAX_JSON_BYTES);
  if (answer.status === 403) throw new ProxyForbidden(sent === undefined ? 'get' : 'create', pod.namespace);
  // For a pod without an address, the API server answers with 400, which must not be taken for a wrong request.
  const said = parseJson(bytes);
  if (isRecord(said) && said.kind === 'Status')
    throw new Error(`the API server cannot reach the pod (${refusalOf(answer.status, bytes)})`);
  return { ...answer, body: Readable.from([bytes]) };
}

/** Reads a body. Rejects if it is larger than `maxBytes`. */
export async function readBytes(body: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const bytes of body) {
    size += bytes.byteLength;
    if (size > maxBytes) throw new Error(`the answer is longer than ${maxBytes} bytes`);
    parts.push(bytes);
  }
  return Buffer.concat(parts);
}

/** The answer of a validator, or the reason why there is none; then another validator can be tried. */
export type Result<T> = { readonly value: T } | Refused;

export interface Refused {
  readonly refusal: string;
  /** That of the HTTP answer, if there was one. */
  readonly status?: number;
  /** The error message in that answer. */
  readonly error?: string | undefined;
  /** The code of an error in OpenAI's format. */
  readonly code?: string | undefined;
}

/** Requests JSON and checks it against a schema. @throws ProxyForbidden, and when `signal` is aborted */
export async function fetchJson<S extends z.ZodType>(
  pod: Pod,
  path: string,
  schema: S,
  signal: AbortSignal,
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<Result<z.output<S>>> {
  try {
    const { status, bytes } = await exchange(pod, {
      path,
      accept: 'application/json',
      maxBytes: MAX_JSON_BYTES,
      timeoutMs,
      signal,
    });
    if (status !== 200) return refusedWith(status, bytes);
    const parsed = schema.safeParse(parseJson(bytes));
    return parsed.success ? { value: parsed.data } : { refusal: 'its answer has an unexpected format' };
  } catch (error) {
    return unanswered(error, signal);
  }
}

export const refusedWith = (status: number, bytes: Buffer): Refused => ({
  refusal: refusalOf(status, bytes),
  status,
  error: errorIn(bytes),
});

/** The refusal for a request that has thrown. Throws again if no other validator could help. */
export function unanswered(error: unknown, signal: AbortSignal): Refused {
  signal.throwIfAborted();
  if (error instanceof CommandError) throw error;
  return { refusal: reasonOf(error) };
}

/** Status and error message of a failed request, such as `404 No block`. */
export const refusalOf = (status: number, bytes: Buffer): string => `${status} ${errorIn(bytes) ?? ''}`.trim();

/** Parses JSON. Undefined if it is invalid. */
export function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch {
    return undefined;
  }
}

/** The error message in an answer: `error` from validators, as in TensorFlow Serving or OpenAI's API, or `message` from the API server. */
export function errorIn(bytes: Buffer): string | undefined {
  const value = parseJson(bytes);
  if (!isRecord(value)) return undefined;
  const { error, message } = value;
  const said = typeof error === 'string' ? error : isRecord(error) ? error.message : message;
  return typeof said === 'string' ? printable(said.slice(0, 500)) : undefined;
}

/** Removes control characters, which could move the terminal's cursor. */
export const printable = (text: string): string => text.replace(/\p{Cc}/gu, ' ');
