import { deepEqual, isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import { badRequest } from '../../status-error.ts';

/** How to merge the items of a list. */
export interface MergeOptions {
  /** Merge key of the items. Undefined for a list of scalars. */
  readonly key: string | undefined;
  readonly merge: (value: Fields, patch: Fields) => Fields;
  /** Removes directives from a new item. */
  readonly plain: (item: unknown) => unknown;
}

type List = readonly unknown[];

/** Merges the items of a patch into a list. @param order the keys of all items from `$setElementOrder` */
export function mergeList(merging: MergeOptions, live: List, patch: List, order: List | undefined): List {
  const { key } = merging;
  if (key === undefined) {
    const merged = [...live, ...patch].filter(
      (item, index, all) => all.findIndex((one) => deepEqual(one, item)) === index,
    );
    return inOrder(merged, order ?? patch, live, key);
  }
  const items = patch.map(asItem);
  const changes = items.filter((item) => item.$patch === undefined);
  if (items.some((item) => item.$patch === 'replace')) return changes.map(merging.plain);
  const deleted = items.filter((item) => item.$patch === 'delete');
  const odd = items.find((item) => item.$patch !== undefined && item.$patch !== 'delete');
  if (odd !== undefined) throw badRequest(`unknown patch type: ${String(odd.$patch)}`);
  for (const item of items) {
    if (item[key] === undefined) throw badRequest(`a list item does not contain declared merge key: ${key}`);
  }
  let merged = live.filter((item) => !deleted.some((gone) => isSame(gone, item, key)));
  for (const change of changes) {
    const index = merged.findIndex((item) => isSame(item, change, key));
    const present = merged[index];
    merged = isRecord(present)
      ? merged.with(index, merging.merge(present, change))
      : [...merged, merging.plain(change)];
  }
  return inOrder(merged, order ?? changes, live, key);
}

function asItem(item: unknown): Fields {
  if (isRecord(item)) return item;
  throw badRequest(`expected a map in a list that has a merge key, but received ${JSON.stringify(item)}`);
}

/**
 * Sorts items as `order` says. Items that it does not name keep their order, before the next named item.
 */
export function inOrder(items: List, order: List, live: List, key: string | undefined): List {
  const placeIn = (list: List, item: unknown): number => list.findIndex((one) => isSame(one, item, key));
  const sorted = (some: List, by: List): unknown[] =>
    some.toSorted((a, b) => placeOrLast(placeIn(by, a)) - placeOrLast(placeIn(by, b)));
  const groups = Object.groupBy(items, (item) => (placeIn(order, item) >= 0 ? 'named' : 'others'));
  const named = sorted(groups.named ?? [], order);
  const others = sorted(groups.others ?? [], live);
  const result: unknown[] = [];
  for (const item of named) {
    const place = placeIn(live, item);
    while (others.length > 0 && place >= 0) {
      const otherPlace = placeIn(live, others[0]);
      if (otherPlace < 0 || otherPlace > place) break;
      result.push(others.shift());
    }
    result.push(item);
  }
  return [...result, ...others];
}

const placeOrLast = (place: number): number => (place < 0 ? Number.MAX_SAFE_INTEGER : place);

const isSame = (a: unknown, b: unknown, key: string | undefined): boolean =>
  key === undefined ? deepEqual(a, b) : isRecord(a) && isRecord(b) && a[key] === b[key];

export const withoutItems = (list: List, gone: List): List =>
  list.filter((item) => !gone.some((one) => deepEqual(one, item)));
