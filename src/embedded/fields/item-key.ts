import { asRecord } from '../json.ts';
import type { Schema } from '../resource.ts';

/**
 * The key of a list item: the item itself in a set, else its key fields, sorted by name.
 * @param keys undefined for a set
 * @param items schema of the items, with defaults for missing keys
 */
export function itemKey(item: unknown, keys: readonly string[] | undefined, items?: Schema): unknown {
  if (keys === undefined) return item;
  const fields = asRecord(item);
  const given = keys.toSorted().map((key) => [key, fields[key] ?? items?.properties?.[key]?.default] as const);
  return Object.fromEntries(given.filter(([, value]) => value !== undefined));
}
