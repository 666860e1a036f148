import { Readable } from 'node:stream';
import type { Dispatcher } from 'undici';

const STALL_MS = 30_000;
/** The SDK reads lists and errors into memory. A page of 1000 long keys has less than 2 MiB. */
const MAX_DOCUMENT_BYTES = 8 * 1024 * 1024;

/** A signed request of the AWS SDK. */
interface SdkRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
}

/** Lets the AWS SDK send its requests through undici, and so through the same proxies as other downloads. */
export const requestHandlerOf = (dispatcher: Dispatcher) => ({
  async handle(request: SdkRequest, { abortSignal }: { readonly abortSignal?: AbortSignal } = {}) {
    const { method, protocol, hostname, port, path, query } = request;
    // undici does not support Expect, which is not signed.
    const { Expect: _, ...sent } = request.headers;
    const { statusCode, headers, body } = await dispatcher.request({
      origin: `${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`,
      method,
      path,
      query,
      headers: sent,
      body: request.body ?? null,
      signal: abortSignal ?? null,
      headersTimeout: STALL_MS,
      bodyTimeout: STALL_MS,
    });
    body.on('error', () => undefined); // a body that is aborted without being read
    const isObject = statusCode === 200 && query['x-id'] === 'GetObject';
    return { response: { statusCode, headers, body: isObject ? body : Readable.from(bounded(body)) } };
  },
});

async function* bounded(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let size = 0;
  for await (const part of body) {
    size += part.length;
    if (size > MAX_DOCUMENT_BYTES) throw new Error('the answer is too long');
    yield part;
  }
}
