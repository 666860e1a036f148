/** Streams the events of a watch, one JSON document per line. */
import { once } from 'node:events';
import type { KubeObject } from '../json.ts';
import type { Resource } from '../resource.ts';
import { numberOf, watchOptions } from './options.ts';
import { formatObject, negotiateFormat } from './output-format.ts';
import { type RequestContext, syncSoon } from './request.ts';

/** Maximum duration of a watch, after which clients reconnect. It limits the lifetime of dead connections. */
const MAX_TIMEOUT_SECONDS = 1800;

export async function serveWatch(context: RequestContext, resource: Resource): Promise<void> {
  const { cluster, query, info, request, reply, signal } = context;
  const format = negotiateFormat(request.headers.accept, query);
  const timeoutSeconds = Math.min(numberOf(query, 'timeoutSeconds') || MAX_TIMEOUT_SECONDS, MAX_TIMEOUT_SECONDS);
  const options = { ...watchOptions(query, info.namespace), timeoutSeconds };
  const events = cluster.objects.watch(resource, options, signal);
  reply.hijack();
  const { raw } = reply;
  raw.writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-cache, private' });
  // Send the headers now, since clients wait for them and the first event may take long.
  raw.flushHeaders();
  let first = true;
  try {
    for await (const { type, object } of events) {
      if (!cluster.objects.isSynced()) await syncSoon(cluster.objects);
      const shown =
        type === 'ERROR' ? object : formatObject(resource, object as KubeObject, format, cluster.clock.now(), first);
      first = false;
      // Wait for slow clients, so that unread events are not buffered here.
      if (!raw.write(`${JSON.stringify({ type, object: shown })}\n`)) await once(raw, 'drain', { signal });
    }
  } catch (error) {
    if (!signal.aborted) cluster.log.error({ err: error, path: info.plural }, 'a watch failed');
  } finally {
    raw.end();
  }
}
