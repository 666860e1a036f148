import { type Clock, dropOldest, errorMessage, type Log, type Random } from '../../base/index.ts';
import type { Client } from '../client/client.ts';
import { NotFound } from '../errors.ts';
import { Event } from '../objects/kinds.ts';
import { type KubeObject, keyOf, keyText } from '../objects/objects.ts';

/** An event to record on an object. */
export interface EventNote {
  readonly type: 'Normal' | 'Warning';
  /** In CamelCase. Stable across releases, so scripts can match it. */
  readonly reason: string;
  /** What the controller did or attempted, in CamelCase. */
  readonly action: string;
  /** The message. Longer ones are truncated to 1024 bytes. */
  readonly note: string;
  readonly related?: KubeObject | undefined;
}

/** Records events. Never throws, and never delays the caller. */
export interface EventRecorder {
  record(regarding: KubeObject, note: EventNote): void;
}

export interface EventSeriesRecorderOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Name of the controller, such as `murmuration.dev/operator`. */
  readonly controller: string;
  /** Name of this process, such as that of the pod. */
  readonly instance: string;
  /** How often the count of a repeated event is updated. ms, default 30 000. */
  readonly refreshMs?: number | undefined;
  /** A series ends after this time without a repetition. ms, default 6 min (as in client-go). */
  readonly seriesMs?: number | undefined;
  /** Maximum number of cached series. Beyond it, the oldest is evicted. Default 4096. */
  readonly maxSeries?: number | undefined;
}

interface Series {
  readonly regarding: KubeObject;
  readonly note: EventNote;
  readonly name: string;
  count: number;
  /** Wall clock, ms. */
  lastObserved: number;
  /** Number of occurrences that were written; 0 before the event is created. */
  written: number;
  writtenAt: number;
  queued: boolean;
}

/**
 * Records events as events.k8s.io/v1. The first occurrence creates an Event. Repetitions increase the count of its series,
 * which is written at the first one and then every `refreshMs`.
 *
 * Caveat: events that cannot be written are logged and dropped. They are for people, so no program may depend on them.
 */
export class EventSeriesRecorder implements EventRecorder {
  readonly #options: EventSeriesRecorderOptions;
  /** The one that was observed last comes last. */
  readonly #series = new Map<string, Series>();
  readonly #queue: Series[] = [];
  readonly #timers = new Set<() => void>();
  #writing: Promise<void> | undefined;
  #inFlight: { readonly series: Series; readonly count: number } | undefined;
  #stopped = false;
  /** Events that were dropped because the queue was full, since it was last empty. */
  #dropped = 0;

  constructor(options: EventSeriesRecorderOptions) {
    this.#options = options;
  }

  record(regarding: KubeObject, note: EventNote): void {
    if (this.#stopped) return;
    const { clock, random, seriesMs = 360_000, maxSeries = 4096 } = this.#options;
    const now = clock.now();
    const id = JSON.stringify([
      regarding.metadata.uid,
      keyText(keyOf(regarding)),
      note.type,
      note.reason,
      note.action,
      note.note,
    ]);
    // A series holds its whole object, which may have been deleted since.
    for (const [other, { lastObserved }] of this.#series) {
      if (now - lastObserved <= seriesMs) break;
      this.#series.delete(other);
    }
    const present = this.#series.get(id);
    this.#series.delete(id);
    if (present !== undefined && now - present.lastObserved <= seriesMs) {
      present.count += 1;
      present.lastObserved = now;
      this.#series.set(id, present);
      this.#schedule(present);
      return;
    }
    const suffix = Math.floor(random() * 2 ** 48)
      .toString(16)
      .padStart(12, '0');
    const series: Series = {
      regarding,
      note,
      name: `${regarding.metadata.name.slice(0, 230)}.${suffix}`,
      count: 1,
      lastObserved: now,
      written: 0,
      writtenAt: Number.NEGATIVE_INFINITY,
      queued: false,
    };
    this.#series.set(id, series);
    dropOldest(this.#series, maxSeries);
    this.#schedule(series);
  }

  /**
   * Accepts no more events, and writes the remaining ones as far as time allows, since other processes may be waiting for
   * the lease.
   * @param withinMs default 1 s
   */
  async stop(withinMs = 1_000): Promise<void> {
    this.#stopped = true;
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
    // This is the last chance for events that were dropped.
    this.#dropped = 0;
    for (const series of this.#series.values()) {
      const sent = this.#inFlight?.series === series ? this.#inFlight.count : series.written;
      if (sent < series.count && !this.#queue.includes(series)) this.#enqueue(series);
    }
    const cancel = this.#options.clock.after(withinMs, () => {
      this.#dropped += this.#queue.length;
      this.#queue.length = 0;
    });
    await this.#writing;
    cancel();
  }

  #schedule(series: Series): void {
    if (series.queued) return;
    const { clock, refreshMs = 30_000 } = this.#options;
    const wait = series.written <= 1 ? 0 : series.writtenAt + refreshMs - clock.monotonic();
    if (wait <= 0) {
      this.#enqueue(series);
      return;
    }
    series.queued = true;
    const cancel = clock.after(wait, () => {
      this.#timers.delete(cancel);
      series.queued = false;
      this.#enqueue(series);
    });
    this.#timers.add(cancel);
  }

  #enqueue(series: Series): void {
    if (this.#queue.length >= 1000) {
      this.#dropped += 1;
      return;
    }
    series.queued = true;
    this.#queue.push(series);
    this.#writing ??= this.#drain();
  }

  async #drain(): Promise<void> {
    const { log, clock } = this.#options;
    for (let series = this.#queue.shift(); series !== undefined; series = this.#queue.shift()) {
      series.queued = false;
      const { count } = series;
      this.#inFlight = { series, count };
      try {
        await this.#write(series);
        series.written = count;
        series.writtenAt = clock.monotonic();
        if (series.count > count && !this.#stopped) this.#schedule(series);
      } catch (error) {
        log.warn(
          { reason: series.note.reason, object: keyText(keyOf(series.regarding)), err: errorMessage(error) },
          'event not written',
        );
      }
    }
    this.#writing = undefined;
    this.#inFlight = undefined;
    if (this.#dropped > 0) log.warn({ events: this.#dropped }, 'too many events at once, some were not written');
    this.#dropped = 0;
  }

  async #write(series: Series): Promise<void> {
    const { client } = this.#options;
    const namespace = series.regarding.metadata.namespace ?? 'default';
    if (series.written > 0) {
      const patch = { series: { count: series.count, lastObservedTime: microTime(series.lastObserved) } };
      try {
        await client.patch(Event, { namespace, name: series.name }, patch, { deadlineMs: 10_000 });
        return;
      } catch (error) {
        // The server deletes events after an hour. Then the event is created again.
        if (!(error instanceof NotFound)) throw error;
      }
    }
    await client.create(Event, this.#event(series, namespace), { deadlineMs: 10_000 });
  }

  #event(series: Series, namespace: string): Event {
    const { note, regarding } = series;
    const { controller, instance } = this.#options;
    return {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { name: series.name, namespace },
      eventTime: microTime(series.lastObserved),
      reportingController: controller.slice(0, 128),
      reportingInstance: instance.slice(0, 128),
      type: note.type,
      reason: note.reason.slice(0, 128),
      action: note.action.slice(0, 128),
      note: truncate(note.note, 1024),
      regarding: reference(regarding),
      related: note.related === undefined ? undefined : reference(note.related),
    };
  }
}

function reference(object: KubeObject) {
  const { name, namespace, uid, resourceVersion } = object.metadata;
  return { apiVersion: object.apiVersion, kind: object.kind, name, namespace, uid, resourceVersion };
}

/** Truncates text between characters, so that it stays valid UTF-8. */
function truncate(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  let short = text.slice(0, bytes);
  while (Buffer.byteLength(short) > bytes - 3) short = short.slice(0, -1);
  return `${short}\u2026`;
}

/** metav1.MicroTime: RFC 3339 with microseconds. */
export function microTime(ms: number): string {
  return new Date(ms).toISOString().replace('Z', '000Z');
}
