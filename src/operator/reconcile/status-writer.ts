import { type Condition, type Heartbeat, hasHeartbeat, writtenStatus } from '../../api/index.ts';
import { deepEqual, dropOldest } from '../../lib/base/index.ts';
import type { EventNote, Existing, KubeObject, ReconcileContext } from '../../lib/kube/index.ts';
import { statusIntervalMs } from './numbers.ts';
import { timeText } from './time-text.ts';

/** An object that was not written for this many intervals, such as a deleted one, no longer slows the writes of the others. */
const MAX_QUIET_INTERVALS = 10;
/** A status that does not change is confirmed after this many intervals: 15 s, and at most 6 writes a second for a kind. */
const HEARTBEAT_INTERVALS = 3;

/** The fields that the status of every kind has. */
export interface Status {
  readonly observedGeneration?: number | undefined;
  readonly conditions?: readonly Condition[] | undefined;
  readonly heartbeat?: Heartbeat | undefined;
}

/** Whether to write a status now, or else after how many ms to retry. */
export type Decision = { readonly write: false; readonly afterMs?: number } | { readonly write: true };

/**
 * Decides when a status is written. Changes of conditions, of the generation and of important fields are written at once.
 * Measured numbers change all the time, so they are written less often.
 * @param importantFields selects the fields whose changes are written at once
 * @param since ms since the last write, if there was one
 * @param everyMs minimum time between writes of numbers
 */
export function decide<S extends Status>(
  before: S | undefined,
  next: S,
  importantFields: (status: S) => unknown,
  since: number | undefined,
  everyMs: number = statusIntervalMs(1),
): Decision {
  if (before !== undefined && deepEqual(plain(before), plain(next))) return { write: false };
  if (before === undefined || !deepEqual(plain(urgent(before, importantFields)), plain(urgent(next, importantFields))))
    return { write: true };
  // A negative time means that the clock was set back.
  if (since === undefined || since < 0 || since >= everyMs) return { write: true };
  return { write: false, afterMs: everyMs - since };
}

const urgent = <S extends Status>(status: S, importantFields: (status: S) => unknown): unknown => ({
  generation: status.observedGeneration,
  // Messages are left out, since they can contain numbers that change all the time.
  conditions: status.conditions?.map(({ type, status: is, reason, observedGeneration }) => ({
    type,
    is,
    reason,
    observedGeneration,
  })),
  important: importantFields(status),
});

/** Without undefined fields, as the API server stores it. */
const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null));

/** A heartbeat from the future, after a clock was set back, is due at once: it would hide an absence. */
function dueInMs(heartbeat: Heartbeat | undefined, serverNow: number): number {
  const age = serverNow - Date.parse(heartbeat?.time ?? '');
  return heartbeat === undefined || age < -5000 ? 0 : 1000 * heartbeat.intervalSeconds - age;
}

/** Writes the statuses of one kind, and records the events of each change. */
export class StatusWriter<T extends KubeObject & { readonly status?: S | undefined }, S extends Status> {
  readonly #written = new Map<string, number>();
  readonly #importantFields: (status: S) => unknown;
  readonly #eventsOf: (object: T, before: S | undefined, next: S) => readonly EventNote[];

  /**
   * @param importantFields selects the fields whose changes are written at once, besides conditions
   * @param eventsOf events to record for a change
   */
  constructor(
    importantFields: (status: S) => unknown,
    eventsOf: (object: T, before: S | undefined, next: S) => readonly EventNote[],
  ) {
    this.#importantFields = importantFields;
    this.#eventsOf = eventsOf;
  }

  /**
   * Writes the status if it has changed and is due, or if its heartbeat is. Since that takes a whole reconcile, it also stops if
   * the controller hangs or keeps failing.
   * @param now unix ms
   * @returns ms after which to call it again, for the next heartbeat, or for changed numbers that were not written yet
   */
  async write(context: ReconcileContext, object: Existing<T>, next: S, now: number): Promise<number | undefined> {
    const { uid } = object.metadata;
    const last = this.#written.get(uid);
    const since = last === undefined ? undefined : now - last;
    const everyMs = statusIntervalMs(this.#written.size);
    const before = object.status?.heartbeat;
    const decision = decide(object.status, { ...next, heartbeat: before }, this.#importantFields, since, everyMs);
    const serverNow = hasHeartbeat(object) ? context.client.serverTime(now) : undefined;
    const beatInMs = serverNow === undefined ? Number.POSITIVE_INFINITY : dueInMs(before, serverNow);
    if (!decision.write && beatInMs > 0)
      return serverNow === undefined ? decision.afterMs : Math.min(beatInMs, decision.afterMs ?? beatInMs);
    const intervalSeconds = Math.ceil((HEARTBEAT_INTERVALS * everyMs) / 1000);
    const heartbeat = serverNow === undefined ? undefined : { time: timeText(serverNow), intervalSeconds };
    await context.setStatus(object, { ...next, ...(heartbeat && { heartbeat }) });
    this.#remember(uid, now);
    for (const note of this.#eventsOf(object, writtenStatus<S>(object), next)) context.events.record(object, note);
    return heartbeat && 1000 * intervalSeconds;
  }

  #remember(uid: string, now: number): void {
    this.#written.delete(uid);
    this.#written.set(uid, now);
    dropOldest(this.#written, 20_000);
    const oldest = now - MAX_QUIET_INTERVALS * statusIntervalMs(this.#written.size);
    for (const [other, at] of this.#written) {
      if (at >= oldest) break;
      this.#written.delete(other);
    }
  }
}
