import { deepEqual } from '../../lib/base/index.ts';
import type { ApplyResult, FieldManager } from '../field-functions.ts';
import type { KubeObject } from '../json.ts';
import type { Schema } from '../resource.ts';
import { badRequest } from '../status-error.ts';
import { compare } from './compare.ts';
import { merge } from './merge.ts';
import { type Conflict, conflictCauses } from './owners/conflicts.ts';
import { difference, EMPTY, type FieldSet, intersection, isEmpty, outside, union } from './owners/field-set.ts';
import { appliedBefore, withLastApplied } from './owners/last-applied.ts';
import { blankOf, ownable, withoutManagedFields } from './owners/metadata.ts';
import { fieldsOf } from './owners/owned.ts';
import { type Owner, type Owners, ownerId, ownerOf, readOwners, writeOwners } from './owners/owners.ts';
import { ignoredBy, ownersAfterUpdate } from './owners/track.ts';
import { remove, withNamedFields } from './remove.ts';

/** Manager of fields that existed before the first apply. */
const BEFORE_FIRST_APPLY = 'before-first-apply';

/**
 * Server-side apply of `config` to `live`, or creation if `live` is undefined. The result has no defaults yet. Removes
 * fields that the writer applied before, leaves out now, and that no other manager owns.
 * @throws StatusError if `config` is malformed
 */
export function apply(
  schema: Schema,
  live: KubeObject | undefined,
  config: KubeObject,
  writer: FieldManager,
  force: boolean,
): ApplyResult {
  if (config.metadata.managedFields !== undefined && config.metadata.managedFields !== null) {
    throw badRequest('metadata.managedFields must be nil');
  }
  const present = (
    live === undefined ? { metadata: {}, ...blankOf(schema, config) } : withoutManagedFields(live)
  ) as KubeObject;
  const owners = ownersOf(schema, live, writer);
  const outcome = mergeWithOwners(schema, present, config, owners, writer);
  if (force || outcome.conflicts.length === 0) return finished(outcome, config, writer);
  const allowed = appliedBefore(schema, present, writer.manager) ?? EMPTY;
  const real = outcome.conflicts
    .map(({ owner, fields }) => ({ owner, fields: difference(fields, allowed) }))
    .filter(({ fields }) => !isEmpty(fields));
  if (real.length > 0) return { object: live ?? present, conflicts: conflictCauses(real) };
  return finished(outcome, config, writer);
}

function ownersOf(schema: Schema, live: KubeObject | undefined, writer: FieldManager): Owners {
  const owners = readOwners(live?.metadata.managedFields) ?? new Map();
  if (owners.size > 0 || live === undefined) return owners;
  return ownersAfterUpdate(schema, undefined, live, owners, { ...writer, manager: BEFORE_FIRST_APPLY });
}

interface Outcome {
  readonly object: KubeObject;
  readonly owners: Owners;
  readonly conflicts: readonly Conflict[];
}

function finished({ object, owners }: Outcome, config: KubeObject, writer: FieldManager): ApplyResult {
  const updatedObject = withLastApplied(object, config, writer.manager);
  const managedFields = writeOwners(owners.values());
  return { object: { ...updatedObject, metadata: { ...updatedObject.metadata, managedFields } }, conflicts: [] };
}

/** Merges the configuration into the object, and updates the owners of its fields. */
function mergeWithOwners(
  schema: Schema,
  live: KubeObject,
  config: KubeObject,
  owners: Owners,
  writer: FieldManager,
): Outcome {
  const ignored = ignoredBy(writer);
  const given = ownerOf(writer, 'Apply', outside(fieldsOf(schema, config), ignored));
  const id = ownerId(given);
  const last = owners.get(id);
  const merged = merge(schema, live, config);
  const allOwners = [given, ...[...owners].filter(([other]) => other !== id).map(([, owner]) => owner)];
  const object = last === undefined ? merged : withoutDropped(schema, merged, last.fields, allOwners);

  const { added, modified, removed } = compare(schema, live, object);
  const changed = outside(union(added, modified), ignored);
  const gone = outside(removed, ignored);
  const conflicts: Conflict[] = [];
  const result = new Map<string, Owner>();
  for (const [other, owner] of owners) {
    if (other === id) continue;
    const taken = intersection(owner.fields, changed);
    if (!isEmpty(taken)) conflicts.push({ owner, fields: taken });
    result.set(other, { ...owner, fields: difference(difference(owner.fields, taken), gone) });
  }
  const time = deepEqual(live, object) ? last?.time : writer.time;
  result.set(id, { ...given, time, fields: ownable(given.fields) });
  return { object: object as KubeObject, owners: result, conflicts };
}

/** Removes fields that the writer applied last time and that no manager applies now. */
function withoutDropped(schema: Schema, merged: unknown, last: FieldSet, owners: readonly Owner[]): unknown {
  const named = (set: FieldSet): FieldSet => withNamedFields(schema, set);
  const fields = (value: unknown): FieldSet => named(fieldsOf(schema, value));
  const [all, dropped] = [fields(merged), named(last)];
  const owned = named(owners.map((owner) => owner.fields).reduce(union));
  const bare = remove(schema, merged, dropped);
  const withOwned = remove(schema, merged, difference(all, union(fields(bare), owned)));
  return remove(schema, merged, intersection(difference(all, fields(withOwned)), dropped));
}
