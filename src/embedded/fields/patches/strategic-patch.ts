import { isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import { asRecord } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { badRequest } from '../../status-error.ts';
import { fieldSchema } from '../schema/shape.ts';
import { inOrder, type MergeOptions, mergeList, withoutItems } from './strategic-lists.ts';

const PATCH = '$patch';
const RETAIN = '$retainKeys';
const ORDER = '$setElementOrder/';
const DELETE = '$deleteFromPrimitiveList/';

/**
 * Strategic merge patch, which kubectl uses for built-in kinds: merges objects, removes fields that are null, and merges lists by
 * their merge key. `$patch` replaces or deletes, `$retainKeys` lists the fields to keep, `$setElementOrder/x` orders a list, and
 * `$deleteFromPrimitiveList/x` removes values from a list.
 * @throws StatusError if the patch is malformed
 */
export function strategicPatch(schema: Schema, value: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) throw badRequest('error decoding patch: a strategic merge patch must be an object');
  return mergeObject(schema, asRecord(value), patch);
}

function mergeObject(schema: Schema, value: Fields, patch: Fields): Fields {
  const directive = patch[PATCH];
  if (directive === 'replace') return withoutField(patch, PATCH);
  if (directive === 'delete') return {};
  if (directive !== undefined) throw badRequest(`unknown patch type: ${String(directive)}`);

  const result = new Map(Object.entries(retained(value, patch)));
  for (const [name, change] of Object.entries(patch)) {
    if (name === RETAIN || name.startsWith(ORDER)) continue;
    if (name.startsWith(DELETE)) {
      const list = name.slice(DELETE.length);
      const present = result.get(list);
      if (Array.isArray(present)) result.set(list, withoutItems(present, listOf(name, change)));
    } else if (change === null) {
      result.delete(name);
    } else {
      const merged = mergeField(fieldSchema(schema, name) ?? {}, result.get(name), change, patch[ORDER + name]);
      if (merged === undefined) result.delete(name);
      else result.set(name, merged);
    }
  }
  for (const [directiveName, order] of Object.entries(patch)) {
    const name = directiveName.slice(ORDER.length);
    if (!directiveName.startsWith(ORDER) || Array.isArray(patch[name])) continue;
    const present = result.get(name);
    if (!Array.isArray(present)) continue;
    const live = value[name];
    const merging = mergeOptionsOf(fieldSchema(schema, name) ?? {});
    result.set(name, inOrder(present, listOf(directiveName, order), Array.isArray(live) ? live : [], merging.key));
  }
  return Object.fromEntries(result);
}

function mergeField(schema: Schema, present: unknown, change: unknown, order: unknown): unknown {
  const strategy = schema['x-kubernetes-patch-strategy']?.split(',') ?? [];
  if (isRecord(change) && isRecord(present) && !strategy.includes('replace')) {
    return mergeObject(schema, present, change);
  }
  if (Array.isArray(change) && (Array.isArray(present) || order !== undefined) && strategy.includes('merge')) {
    const live = Array.isArray(present) ? present : [];
    return mergeList(mergeOptionsOf(schema), live, change, order === undefined ? undefined : listOf(ORDER, order));
  }
  return plain(change);
}

const mergeOptionsOf = (schema: Schema): MergeOptions => ({
  key: schema['x-kubernetes-patch-merge-key'],
  merge: (value, patch) => mergeObject(schema.items ?? {}, value, patch),
  plain,
});

/** Removes the fields that `$retainKeys` does not list. */
function retained(value: Fields, patch: Fields): Fields {
  const keys = patch[RETAIN];
  if (keys === undefined) return value;
  const kept = new Set(listOf(RETAIN, keys));
  const isChange = ([name, change]: readonly [string, unknown]): boolean => change !== null && !name.startsWith('$');
  if (Object.entries(patch).some((entry) => isChange(entry) && !kept.has(entry[0]))) {
    throw badRequest('invalid patch format of retainKeys');
  }
  return Object.fromEntries(Object.entries(value).filter(([name]) => kept.has(name)));
}

function listOf(directive: string, value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw badRequest(`invalid patch format of ${directive}: it must be a list`);
}

const withoutField = (value: Fields, name: string): Fields =>
  Object.fromEntries(Object.entries(value).filter(([other]) => other !== name));

/** A new value without nulls and directives. Undefined if the value itself is a directive. */
function plain(change: unknown): unknown {
  if (Array.isArray(change)) return change.map(plain).filter((item) => item !== undefined);
  if (!isRecord(change)) return change;
  if (PATCH in change) return undefined;
  const fields = Object.entries(change).filter(([name, value]) => value !== null && !name.startsWith('$'));
  return Object.fromEntries(
    fields.map(([name, value]) => [name, plain(value)]).filter(([, value]) => value !== undefined),
  );
}
