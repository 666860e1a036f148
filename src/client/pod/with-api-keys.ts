/** Gives the API key of a Model to the requests with which commands read about it. */
import type { Transport, TransportRequest } from '../../lib/kube/index.ts';
import { keyHeaders, MAX_JSON_BYTES, readBytes, unproxied } from './exchange.ts';

const MODEL_PATH = /^\/v1\/models\/([a-z0-9][-.a-z0-9]*)/;

/**
 * A transport that repeats a GET with the key if a validator asks for it. Other requests, and those that have a key, pass unchanged.
 * @param keyOf finds the key of a Model in `namespace`. Its errors are those of the request
 */
export function withApiKeys(
  transport: Transport,
  namespace: string,
  keyOf: (model: string) => Promise<string | undefined>,
): Transport {
  /** By the name of the Model. A command asks many validators at once, and looks the key up once. */
  const keys = new Map<string, Promise<string | undefined>>();
  const request: Transport['request'] = async (asked) => {
    const model = modelAskedBy(asked, namespace);
    const answer = await transport.request(asked);
    if (model === undefined || answer.status !== 401) return answer;
    await readBytes(answer.body, MAX_JSON_BYTES);
    const key = keys.get(model) ?? keyOf(model);
    keys.set(model, key);
    let isAccepted = false;
    try {
      const again = await transport.request({ ...asked, headers: { ...asked.headers, ...keyHeaders(await key) } });
      isAccepted = again.status !== 401;
      return again;
    } finally {
      // The key may have been rotated.
      if (!isAccepted) keys.delete(model);
    }
  };
  return {
    host: transport.host,
    request,
    refreshCredentials: () => transport.refreshCredentials(),
    close: () => transport.close(),
  };
}

function modelAskedBy({ method, path, headers }: TransportRequest, namespace: string): string | undefined {
  const target = unproxied(path);
  if (method !== 'GET' || target?.namespace !== namespace || 'x-api-key' in headers) return undefined;
  return MODEL_PATH.exec(target.path)?.[1];
}
