/** `pods/NAME/log`, for `kubectl logs`. */
import { pipeline } from 'node:stream/promises';
import { defined } from '../../../lib/base/index.ts';
import type { LogOptions } from '../../pod-access.ts';
import { flagOf, numberOf, textOf } from '../options.ts';
import type { ObjectRequestContext } from '../request.ts';

const logOptions = (query: URLSearchParams): LogOptions =>
  defined({
    container: textOf(query, 'container'),
    follow: flagOf(query, 'follow'),
    previous: flagOf(query, 'previous'),
    tailLines: numberOf(query, 'tailLines'),
    sinceSeconds: numberOf(query, 'sinceSeconds'),
    sinceTime: textOf(query, 'sinceTime'),
    limitBytes: numberOf(query, 'limitBytes'),
    timestamps: flagOf(query, 'timestamps'),
  });

export async function serveLog({ cluster, reply, query, ref, signal }: ObjectRequestContext): Promise<void> {
  const lines = await cluster.pods.logs(ref, logOptions(query), signal);
  reply.hijack();
  reply.raw.writeHead(200, { 'content-type': 'text/plain' });
  // Send the headers at once, since a pod may be silent for long.
  reply.raw.flushHeaders();
  await pipeline(lines, reply.raw, { signal }).catch((error: unknown) => {
    if (!signal.aborted)
      cluster.log.debug({ err: error, pod: `${ref.namespace}/${ref.name}` }, 'streaming a log failed');
  });
}
