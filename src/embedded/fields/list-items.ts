import type { Schema } from '../resource.ts';
import { itemKey } from './item-key.ts';
import { itemStep } from './owners/fields-v1.ts';

/** The schema and the key fields of a list's items. */
export interface ListShape {
  readonly items: Schema;
  /** Undefined for a set. */
  readonly keys: readonly string[] | undefined;
}

/** The items of a list by key. Old objects may have duplicates, so a key can have several items. */
export function itemsByStep({ items, keys }: ListShape, list: unknown): ReadonlyMap<string, readonly unknown[]> {
  const result = new Map<string, unknown[]>();
  for (const item of Array.isArray(list) ? list : []) {
    const step = stepOf({ items, keys }, item);
    const same = result.get(step);
    if (same === undefined) result.set(step, [item]);
    else same.push(item);
  }
  return result;
}

export const stepOf = ({ items, keys }: ListShape, item: unknown): string =>
  itemStep(itemKey(item, keys, items), keys === undefined);
