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
export const itemsByStep = (shape: ListShape, list: unknown): ReadonlyMap<string, readonly unknown[]> =>
  Map.groupBy(Array.isArray(list) ? list : [], (item) => stepOf(shape, item));

export const stepOf = ({ items, keys }: ListShape, item: unknown): string =>
  itemStep(itemKey(item, keys, items), keys === undefined);
