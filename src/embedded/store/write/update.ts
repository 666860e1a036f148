import { deepEqual, defined } from '../../../lib/base/index.ts';
import { applyDefaults, check, keepTimestamps, updateManagedFields } from '../../fields/index.ts';
import { invalidValue } from '../../fields/schema/causes.ts';
import type { KubeObject, Metadata, Ref } from '../../json.ts';
import type { WriteOptions, WriteResult } from '../../objects.ts';
import type { Resource } from '../../resource.ts';
import { conflict, invalid, notFound } from '../../status-error.ts';
import type { StoreContext } from '../context.ts';
import { isRemovable } from '../delete/plan.ts';
import { conversionOf } from '../stored-version.ts';
import { keyOf } from '../table.ts';
import { hasGeneration, needsVersion } from './built-in-rules.ts';
import { fieldManagerOf } from './field-manager.ts';
import { metadataCauses, metadataChangeCauses } from './metadata.ts';
import { type DecodedObject, decodeBody, requireName, validationError } from './read-object.ts';

const MODIFIED = 'the object has been modified; please apply your changes to the latest version and try again';

/** The new state of an object. */
export interface UpdatedObject extends DecodedObject {
  /** Whether `managedFields` are already updated, as after server-side apply. */
  readonly isTracked?: boolean;
}

/** Replaces an object with a request body. @throws StatusError */
export function replace(
  context: StoreContext,
  resource: Resource,
  ref: Ref,
  body: unknown,
  options: WriteOptions,
): WriteResult {
  const before = existing(context, resource, ref);
  requireName(body, ref);
  const wanted = decodeBody(resource, body, ref, options);
  const { uid } = wanted.object.metadata;
  if (uid !== undefined && uid !== before.metadata.uid) {
    const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${before.metadata.uid}`;
    throw conflict(resource, ref.name, why);
  }
  return update(context, resource, before, wanted, options);
}

export function find({ state }: StoreContext, resource: Resource, ref: Ref): KubeObject | undefined {
  const { table, fromStorage } = conversionOf(resource);
  const stored = state.table(table).get(keyOf(ref));
  return stored && fromStorage(stored);
}

/** Returns the current object. @throws StatusError if it does not exist */
export function existing(context: StoreContext, resource: Resource, ref: Ref): KubeObject {
  const object = find(context, resource, ref);
  if (object === undefined) throw notFound(resource, ref.name);
  return object;
}

/** Updates an object, keeping the fields that clients may not change. @throws StatusError */
export function update(
  context: StoreContext,
  resource: Resource,
  before: KubeObject,
  { object: wanted, warnings, malformed, isTracked = false }: UpdatedObject,
  options: WriteOptions,
): WriteResult {
  checkVersion(context, resource, before, wanted);
  const isStatus = options.subresource === 'status';
  const given = applyDefaults(resource.schema, wanted);
  const full = isStatus ? given : (resource.complete?.(given, before) ?? given);
  const allowed = isStatus ? statusOnly(context, resource, before, full) : withStatusOf(resource, before, full);
  const counted = incrementGeneration(context, resource, before, {
    ...allowed,
    metadata: keepSystemFields(before.metadata, allowed.metadata),
  });
  const causes = [
    ...metadataCauses(resource, counted.metadata),
    ...metadataChangeCauses(before.metadata, counted.metadata),
    ...(isStatus
      ? statusCauses(resource, counted)
      : check(resource.schema, resource.hasStatus ? withStatus(counted, undefined) : counted)),
    ...(resource.check?.(counted, before) ?? []),
  ];
  if (causes.length > 0) throw validationError(context, resource, before.metadata.name, causes, malformed);
  const after = withManagedFields(context, resource, before, counted, options, isTracked);
  if (deepEqual(after, before)) return { object: before, created: false, warnings };
  const allWarnings = [...warnings, ...(resource.warn?.(after) ?? [])];
  const object = options.dryRun === true ? after : save(context, resource, before, after);
  return { object, created: false, warnings: allWarnings };
}

/** Stores a change. An object that is being deleted is removed once nothing holds it back. */
export function save({ state }: StoreContext, resource: Resource, before: KubeObject, after: KubeObject): KubeObject {
  const { table, fromStorage, toStorage } = conversionOf(resource);
  const isRemoved = before.metadata.deletionTimestamp !== undefined && isRemovable(after);
  return fromStorage(isRemoved ? state.remove(table, toStorage(after)) : state.put(table, toStorage(after)));
}

/** Rejects an update that is based on an older resourceVersion. */
function checkVersion({ resources }: StoreContext, resource: Resource, before: KubeObject, wanted: KubeObject): void {
  const { resourceVersion } = wanted.metadata;
  const { name } = before.metadata;
  if (resourceVersion === undefined || resourceVersion === '0') {
    if (!resources.isCustom(resource) && !needsVersion(resource)) return;
    const cause = invalidValue('metadata.resourceVersion', 0, 'must be specified for an update');
    throw invalid({ ...resource, kind: resource.plural }, name, [cause]);
  }
  if (resourceVersion !== before.metadata.resourceVersion) throw conflict(resource, name, MODIFIED);
}

/** Keeps the old status if the kind has a status subresource. */
const withStatusOf = (resource: Resource, before: KubeObject, after: KubeObject): KubeObject =>
  resource.hasStatus ? withStatus(after, before.status) : after;

function withStatus(object: KubeObject, status: unknown): KubeObject {
  const { status: _, ...rest } = object;
  return (status === undefined ? rest : { ...rest, status }) as KubeObject;
}

/** For updates of the status subresource: keeps everything else, except some metadata of built-in kinds. */
function statusOnly(
  { resources }: StoreContext,
  resource: Resource,
  before: KubeObject,
  after: KubeObject,
): KubeObject {
  const { managedFields, ...given } = after.metadata;
  const { managedFields: __, ...kept } = before.metadata;
  const metadata = {
    ...(resources.isCustom(resource) ? kept : { ...given, ownerReferences: before.metadata.ownerReferences }),
    ...(managedFields === undefined ? {} : { managedFields }),
  } as Metadata;
  return withStatus({ ...before, metadata }, after.status);
}

/** Keeps the metadata that only the server sets. */
function keepSystemFields(before: Metadata, after: Metadata): Metadata {
  const { uid, resourceVersion, generation, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds } = before;
  return defined({
    ...after,
    uid: after.uid ?? uid,
    resourceVersion,
    generation,
    creationTimestamp,
    deletionTimestamp: deletionTimestamp ?? after.deletionTimestamp,
    deletionGracePeriodSeconds: after.deletionGracePeriodSeconds ?? deletionGracePeriodSeconds,
  });
}

function incrementGeneration(
  { resources }: StoreContext,
  resource: Resource,
  before: KubeObject,
  after: KubeObject,
): KubeObject {
  const { generation } = before.metadata;
  if (generation === undefined) return after;
  const isCustom = resources.isCustom(resource);
  if (!isCustom && !hasGeneration(resource)) return after;
  const counted = ({ metadata: _, status, ...rest }: KubeObject): unknown =>
    isCustom && !resource.hasStatus ? { ...rest, status } : rest;
  if (deepEqual(counted(before), counted(after))) return after;
  return { ...after, metadata: { ...after.metadata, generation: generation + 1 } };
}

const statusCauses = ({ schema }: Resource, { status }: KubeObject) => {
  const of = schema.properties?.status;
  return of === undefined || status === undefined ? [] : check(of, status, 'status');
};

/** Updates `managedFields`. If only their times would change, the old ones are kept. */
function withManagedFields(
  context: StoreContext,
  resource: Resource,
  before: KubeObject,
  after: KubeObject,
  options: WriteOptions,
  isTracked: boolean,
): KubeObject {
  const { managedFields: given, ...metadata } = after.metadata;
  const tracked = isTracked
    ? (given ?? [])
    : updateManagedFields(resource.schema, before, after, fieldManagerOf(context, resource, options));
  if (tracked.length === 0) return { ...after, metadata };
  const object = { ...after, metadata: { ...metadata, managedFields: tracked } };
  return keepTimestamps(before, object);
}
