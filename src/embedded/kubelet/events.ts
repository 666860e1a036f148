/** Writes the events of the kubelet and the scheduler, which `kubectl describe` shows. */

import type { Dependencies } from '../dependencies.ts';
import type { KubeObject } from '../json.ts';
import { timeText } from '../json.ts';
import type { Objects } from '../objects.ts';
import { apiVersionOf, type Resource } from '../resource.ts';
import { StatusError } from '../status-error.ts';

export interface EventFields {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** The container that the event is about, if any. */
  readonly container?: { readonly name: string; readonly isInit: boolean } | undefined;
  /** Reporting component. Default: kubelet. */
  readonly by?: string;
}

/** Repeated events within this time only increase the count of the first one. */
const AGGREGATE_MS = 10 * 60 * 1000;
/** Minimum interval between updates of a count. Probes may fail every second. */
const UPDATE_INTERVAL_MS = 10_000;

interface RecordedEvent {
  readonly name: string;
  readonly firstAt: number;
  count: number;
  writtenAt: number;
}

export interface EventRecorderOptions extends Dependencies {
  readonly objects: Objects;
  readonly events: Resource;
  readonly nodeName: string;
}

export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #known = new Map<string, RecordedEvent>();

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  /** Writes an event about an object. Ignores API errors, such as in a namespace that is being deleted. */
  record(resource: Resource, about: KubeObject, fields: EventFields): void {
    const { clock, log } = this.#options;
    const now = clock.now();
    const key = [about.metadata.uid, fields.reason, fields.message, fields.container?.name].join('\n');
    const known = this.#known.get(key);
    try {
      if (known !== undefined && now - known.firstAt < AGGREGATE_MS) this.#count(known, about, now);
      else this.#known.set(key, this.#create(resource, about, fields, now));
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      log.debug({ reason: fields.reason, error: error.message }, 'the API server rejected an event');
    }
    for (const [old, { firstAt }] of this.#known) if (now - firstAt >= AGGREGATE_MS) this.#known.delete(old);
  }

  /** Forgets the counts of a deleted object. */
  forget(uid: string): void {
    for (const key of this.#known.keys()) if (key.startsWith(`${uid}\n`)) this.#known.delete(key);
  }

  #count(known: RecordedEvent, about: KubeObject, now: number): void {
    known.count += 1;
    if (now - known.writtenAt < UPDATE_INTERVAL_MS) return;
    known.writtenAt = now;
    const { objects, events } = this.#options;
    const ref = { namespace: about.metadata.namespace ?? 'default', name: known.name };
    objects.amend(events, ref, (event) => ({ ...event, count: known.count, lastTimestamp: timeText(now) }));
  }

  #create(
    resource: Resource,
    about: KubeObject,
    { type, reason, message, container, by = 'kubelet' }: EventFields,
    now: number,
  ): RecordedEvent {
    const { objects, events, random, nodeName } = this.#options;
    const { name, namespace = 'default', uid, resourceVersion } = about.metadata;
    const unique = (Math.floor(now * 1e6) + Math.floor(random() * 1e6)).toString(16);
    const time = timeText(now);
    const field = container?.isInit === true ? 'initContainers' : 'containers';
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: `${name}.${unique}`, namespace },
      involvedObject: {
        kind: resource.kind,
        apiVersion: apiVersionOf(resource),
        ...(about.metadata.namespace === undefined ? {} : { namespace }),
        name,
        uid,
        resourceVersion,
        ...(container === undefined ? {} : { fieldPath: `spec.${field}{${container.name}}` }),
      },
      type,
      reason,
      message: message.slice(0, 1024),
      count: 1,
      firstTimestamp: time,
      lastTimestamp: time,
      source: { component: by, ...(by === 'kubelet' ? { host: nodeName } : {}) },
      reportingComponent: by,
      reportingInstance: by === 'kubelet' ? nodeName : '',
    };
    objects.create(events, namespace, event);
    return { name: event.metadata.name, firstAt: now, count: 1, writtenAt: now };
  }
}
