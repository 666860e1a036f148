import type { Existing, KubeObject } from '../objects/objects.ts';

/** The values under which an object can be found. */
export type IndexFunction<T extends KubeObject> = (object: Existing<T>) => readonly string[];

/** Keys of objects by the values of an {@link IndexFunction}. Most values have only one key, which is stored without a set. */
export interface Index<T extends KubeObject> {
  readonly of: IndexFunction<T>;
  readonly keys: Map<string, string | Set<string>>;
}

/** Adds an object. */
export function addToIndex<T extends KubeObject>(index: Index<T>, key: string, object: Existing<T>): void {
  for (const value of index.of(object)) {
    const keys = index.keys.get(value);
    if (keys === undefined) index.keys.set(value, key);
    else if (typeof keys !== 'string') keys.add(key);
    else if (keys !== key) index.keys.set(value, new Set([keys, key]));
  }
}

/** Removes an object. It must be the same version that was added. */
export function removeFromIndex<T extends KubeObject>(index: Index<T>, key: string, object: Existing<T>): void {
  for (const value of index.of(object)) {
    const keys = index.keys.get(value);
    if (keys === key) index.keys.delete(value);
    else if (keys instanceof Set) {
      keys.delete(key);
      if (keys.size === 0) index.keys.delete(value);
    }
  }
}

/** The keys under a value, in no order. */
export function keysOf<T extends KubeObject>(index: Index<T>, value: string): Iterable<string> {
  const keys = index.keys.get(value) ?? [];
  return typeof keys === 'string' ? [keys] : keys;
}

/** How many keys are under a value. */
export function countKeys<T extends KubeObject>(index: Index<T>, value: string): number {
  const keys = index.keys.get(value);
  return keys === undefined ? 0 : typeof keys === 'string' ? 1 : keys.size;
}
