import type { Clock } from '../dependencies.ts';
import type { KubeObject } from '../json.ts';
import type { WatchEvent, WatchOptions } from '../objects.ts';
import { apiVersionOf, type Resource } from '../resource.ts';
import { expired } from '../status-error.ts';
import type { Entry } from './history.ts';
import { revisionOf, tooLarge } from './resource-version.ts';
import { fieldSelector, labelSelector, type Matches } from './selectors.ts';
import type { State } from './state.ts';
import { conversionOf } from './stored-version.ts';
import { WatchTimer } from './watch-timer.ts';

/** Interval of bookmarks while there are no events. */
const BOOKMARK_MS = 60_000;

/**
 * Watches a selection of objects. A watch only remembers its position in the history and buffers no events, so slow
 * clients need no memory. One that falls too far behind gets an error that its version is too old.
 * @throws StatusError immediately, if a selector or the version is invalid
 */
export function watch(
  state: State,
  resource: Resource,
  options: WatchOptions,
  clock: Clock,
  signal: AbortSignal,
): AsyncIterable<WatchEvent> {
  const { namespace, allowWatchBookmarks = false, timeoutSeconds } = options;
  const { table, fromStorage } = conversionOf(resource);
  const labels = labelSelector(options.labelSelector);
  const fields = fieldSelector(resource, options.fieldSelector);
  const matches: Matches = (object) =>
    (namespace === undefined || object.metadata.namespace === namespace) && labels(object) && fields(object);
  const requested = revisionOf(options.resourceVersion);
  const withInitial = options.sendInitialEvents ?? requested === 0;
  const start = requested === 0 || withInitial ? state.revision : requested;
  const initial = withInitial ? state.table(table).list(namespace).map(fromStorage).filter(matches) : [];

  return (async function* () {
    if (withInitial && requested > start) {
      yield { type: 'ERROR', object: tooLarge(requested, start).status } satisfies WatchEvent;
      return;
    }
    for (const object of initial) yield { type: 'ADDED', object } satisfies WatchEvent;
    if (options.sendInitialEvents === true && allowWatchBookmarks) yield bookmark(resource, start, true);
    const timeoutMs = timeoutSeconds === undefined ? undefined : timeoutSeconds * 1000;
    const timer = new WatchTimer({ state, table, clock, signal, idleMs: BOOKMARK_MS, timeoutMs });
    try {
      let seen = start;
      let sent = start;
      for (;;) {
        const reason = await timer.next();
        if (reason === 'aborted') return;
        for (let changes = state.history.after(seen); changes?.length !== 0; changes = state.history.after(seen)) {
          if (changes === undefined) {
            const { status } = expired(`too old resource version: ${seen} (${state.history.floor + 1})`);
            yield { type: 'ERROR', object: status } satisfies WatchEvent;
            return;
          }
          for (const entry of changes) {
            seen = entry.revision;
            const event = entry.table === table ? eventOf(entry, matches, fromStorage) : undefined;
            if (event === undefined) continue;
            sent = seen;
            yield event;
            if (signal.aborted) return;
          }
        }
        if (reason !== 'change' && allowWatchBookmarks && seen > sent) {
          sent = seen;
          yield bookmark(resource, seen, false);
        }
        if (reason === 'timeout') return;
      }
    } finally {
      timer.end();
    }
  })();
}

function bookmark(resource: Resource, revision: number, isInitialEnd: boolean): WatchEvent {
  const metadata = { resourceVersion: String(revision), creationTimestamp: null };
  const annotations = { 'k8s.io/initial-events-end': 'true' };
  return {
    type: 'BOOKMARK',
    object: {
      kind: resource.kind,
      apiVersion: apiVersionOf(resource),
      metadata: isInitialEnd ? { ...metadata, annotations } : metadata,
    },
  };
}

/** Converts a change to an event for a watch with selectors. */
function eventOf(
  { before, object, gone }: Entry,
  matches: Matches,
  fromStorage: (stored: KubeObject) => KubeObject,
): WatchEvent | undefined {
  const old = before === undefined ? undefined : fromStorage(before);
  const present = fromStorage(object);
  const matched = old !== undefined && matches(old);
  if (!gone && matches(present)) return { type: matched ? 'MODIFIED' : 'ADDED', object: present };
  if (!matched) return undefined;
  if (gone) return { type: 'DELETED', object: present };
  // The object no longer matches, so the watch reports it as deleted, in the last state that matched.
  const { resourceVersion } = present.metadata;
  return { type: 'DELETED', object: { ...old, metadata: { ...old.metadata, resourceVersion } } };
}
