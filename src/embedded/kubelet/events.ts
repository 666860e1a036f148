/** Writes the events of the kubelet and the scheduler, which `kubectl describe` shows. */

import type { Dependencies } from '../dependencies.ts';
import type { KubeObject } from '../json.ts';
import { timeText } from '../json.ts';
import type { Objects } from '../objects.ts';
import { Refusal } from '../refusal.ts';
import { apiVersionOf, type Resource } from '../resource.ts';

export interface Said {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** The container that the event is about, if any. */
  readonly container?: { readonly name: string; readonly isInit: boolean } | undefined;
  /** Reporting component. Default: kubelet. */
  readonly by?: string;
}

/** Repeated events within this time are counted in the first one, ms. */
const TOGETHER_MS = 10 * 60 * 1000;
/** Shortest interval between updates of a count, ms. Probes may fail every second. */
const COUNT_MS = 10_000;

interface Known {
  readonly name: string;
  readonly firstAt: number;
  count: number;
  writtenAt: number;
}

export interface EventsOptions extends Dependencies {
  readonly objects: Objects;
  readonly events: Resource;
  readonly nodeName: string;
}

export class Events {
  readonly #options: EventsOptions;
  readonly #known = new Map<string, Known>();

  constructor(options: EventsOptions) {
    this.#options = options;
  }

  /** Writes an event about an object. Ignores refusals, such as in a namespace that is being deleted. */
  tell(resource: Resource, about: KubeObject, said: Said): void {
    const { clock, log } = this.#options;
    const now = clock.now();
    const key = [about.metadata.uid, said.reason, said.message, said.container?.name].join('\n');
    const known = this.#known.get(key);
    try {
      if (known !== undefined && now - known.firstAt < TOGETHER_MS) this.#count(known, about, now);
      else this.#known.set(key, this.#create(resource, about, said, now));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      log.debug({ reason: said.reason, refusal: error.message }, 'an event was refused');
    }
    for (const [old, { firstAt }] of this.#known) if (now - firstAt >= TOGETHER_MS) this.#known.delete(old);
  }

  /** Forgets the counts of a deleted object. */
  forget(uid: string): void {
    for (const key of this.#known.keys()) if (key.startsWith(`${uid}\n`)) this.#known.delete(key);
  }

  #count(known: Known, about: KubeObject, now: number): void {
    known.count += 1;
    if (now - known.writtenAt < COUNT_MS) return;
    known.writtenAt = now;
    const { objects, events } = this.#options;
    const ref = { namespace: about.metadata.namespace ?? 'default', name: known.name };
    objects.amend(events, ref, (event) => ({ ...event, count: known.count, lastTimestamp: timeText(now) }));
  }

  #create(
    resource: Resource,
    about: KubeObject,
    { type, reason, message, container, by = 'kubelet' }: Said,
    now: number,
  ): Known {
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
