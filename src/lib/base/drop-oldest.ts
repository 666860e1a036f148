/** The part of a Map or Set that is needed here. Both keep the order in which entries were added. */
interface InOrder<K> {
  readonly size: number;
  keys(): Iterable<K>;
  delete(key: K): boolean;
}

/** Deletes the oldest entries until there are at most so many. */
export function dropOldest<K>(from: InOrder<K>, most: number): void {
  for (const oldest of from.keys()) {
    if (from.size <= most) return;
    from.delete(oldest);
  }
}
