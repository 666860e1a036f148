import { deepEqual } from '../../../lib/base/index.ts';
import type { FieldManager } from '../../field-functions.ts';
import type { KubeObject, ManagedFields } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { compare } from '../compare.ts';
import { difference, EMPTY, fieldSet, isEmpty, outside, union } from './field-set.ts';
import { fieldStep } from './fields-v1.ts';
import { blankOf, ownable, withoutManagedFields } from './metadata.ts';
import { compareTexts, type Owner, type Owners, ownerId, ownerOf, readOwners, writeOwners } from './owners.ts';

/** Maximum number of update managers in `managedFields`; the oldest ones are merged. */
const MAX_UPDATERS = 10;
const ANCIENT = 'ancient-changes';

/**
 * `managedFields` after a write other than apply: the writer becomes the only owner of what it changed. If the client sent
 * `managedFields`, those are used; an empty list removes all ownership.
 */
export function updateManagedFields(
  schema: Schema,
  before: KubeObject | undefined,
  after: KubeObject,
  writer: FieldManager,
): readonly ManagedFields[] {
  const owners = initialOwners(before, after, writer);
  // an object without managedFields stays without them until the first apply
  if (owners.size === 0 && before !== undefined) return [];
  return writeOwners(capUpdateManagers(ownersAfterUpdate(schema, before, after, owners, writer)).values());
}

function initialOwners(before: KubeObject | undefined, after: KubeObject, writer: FieldManager): Owners {
  const stored = (): Owners => readOwners(before?.metadata.managedFields) ?? new Map();
  const given: unknown = after.metadata.managedFields;
  if (writer.subresource !== undefined || !Array.isArray(given)) return stored();
  if (given.length === 0 || deepEqual(given, [{}])) return new Map();
  const read = readOwners(given);
  return read === undefined || read.size === 0 ? stored() : read;
}

/** The owners after an update. */
export function ownersAfterUpdate(
  schema: Schema,
  before: KubeObject | undefined,
  after: KubeObject,
  owners: Owners,
  writer: FieldManager,
): Owners {
  const old = before === undefined ? blankOf(schema, after) : withoutManagedFields(before);
  const { added, modified, removed } = compare(schema, old, withoutManagedFields(after));
  const ignored = ignoredBy(writer);
  const changed = outside(union(added, modified), ignored);
  const lost = union(changed, outside(removed, ignored));
  const result = new Map<string, Owner>();
  for (const [id, owner] of owners) {
    const fields = difference(owner.fields, lost);
    if (!isEmpty(fields)) result.set(id, { ...owner, fields });
  }
  const own = ownerOf(writer, 'Update', ownable(changed));
  if (isEmpty(own.fields)) return result;
  const id = ownerId(own);
  return result.set(id, { ...own, fields: union(own.fields, result.get(id)?.fields ?? EMPTY) });
}

export const ignoredBy = (writer: FieldManager) => fieldSet((writer.ignores ?? []).map((name) => [fieldStep(name)]));

function capUpdateManagers(owners: Owners): Owners {
  const updaters = [...owners].filter(([, { operation }]) => operation === 'Update');
  const surplus = updaters.length - MAX_UPDATERS;
  if (surplus <= 0) return owners;
  const oldestFirst = updaters.toSorted(([a, one], [b, other]) =>
    compareTexts([one.time ?? '', a], [other.time ?? '', b]),
  );
  const result = new Map(owners);
  // one more than the surplus, since the merged ones leave one entry
  const merged = oldestFirst.slice(0, surplus + 1);
  const newest = merged.at(-1)?.[1];
  if (newest === undefined) return owners;
  for (const [id] of merged) result.delete(id);
  const fields = merged.map(([, owner]) => owner.fields).reduce(union);
  const bucket: Owner = { ...newest, manager: ANCIENT, subresource: '', fields };
  return result.set(ownerId(bucket), bucket);
}

/** Keeps the old times in `managedFields` if a write changed nothing else. */
export function keepTimestamps(before: KubeObject, after: KubeObject): KubeObject {
  const [old, now] = [before.metadata.managedFields ?? [], after.metadata.managedFields ?? []];
  const timeless = (entries: readonly ManagedFields[]): readonly unknown[] =>
    entries.map(({ time: _, ...rest }) => rest);
  if (old.length !== now.length || !deepEqual(timeless(old), timeless(now))) return after;
  return deepEqual(withoutManagedFields(before), withoutManagedFields(after)) ? before : after;
}
