import { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { unproxied } from '../../../../src/client/pod/exchange.ts';
import type { Transport } from '../../../../src/lib/kube/index.ts';

/** An API server whose pod proxy leads to this validator. */
export const transportTo = (http: FastifyInstance): Transport => ({
  host: 'cluster',
  async request({ method, path, headers, body }) {
    const answer = await http.inject({ method, url: unproxied(path)!.path, headers, ...(body && { payload: body }) });
    return {
      status: answer.statusCode,
      retryAfter: undefined,
      headers: answer.headers as Record<string, string>,
      body: Readable.from([answer.rawPayload]),
    };
  },
  refreshCredentials: () => undefined,
  close: async () => undefined,
});
