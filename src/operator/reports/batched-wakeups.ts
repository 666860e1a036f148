import type { ObjectKey, Wakeups } from '../../lib/kube/index.ts';

/** Collects the objects that need a reconcile, so that each is enqueued once per batch. */
export class BatchedWakeups {
  readonly #waiting = new Map<Wakeups, Map<string, ObjectKey>>();

  add(source: Wakeups, key: ObjectKey): void {
    const keys = this.#waiting.get(source) ?? new Map<string, ObjectKey>();
    this.#waiting.set(source, keys.set(`${key.namespace}/${key.name}`, key));
  }

  /** Enqueues all keys that were added since the last call. */
  flush(): void {
    const all = [...this.#waiting];
    this.#waiting.clear();
    for (const [source, keys] of all) for (const key of keys.values()) source.wake(key);
  }
}
