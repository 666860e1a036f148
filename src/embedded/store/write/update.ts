import { deepEqual } from '../../../base/index.ts';
import { check, complete, keepTimes, track } from '../../fields/index.ts';
import { invalidValue } from '../../fields/schema/causes.ts';
import type { KubeObject, Metadata, Ref } from '../../json.ts';
import type { WriteOptions, Written } from '../../objects.ts';
import { conflict, invalid, notFound } from '../../refusal.ts';
import type { Resource } from '../../resource.ts';
import type { Core } from '../core.ts';
import { isOver } from '../delete/plan.ts';
import { formOf } from '../stored-version.ts';
import { keyOf } from '../table.ts';
import { countsGenerations, needsVersion } from './built-in-rules.ts';
import { writerOf } from './field-owner.ts';
import { metadataCauses, metadataChangeCauses } from './metadata.ts';
import { type Incoming, incoming, refusalOf, requireName } from './read-object.ts';

const MODIFIED = 'the object has been modified; please apply your changes to the latest version and try again';

/** The new state of an object. */
export interface Wanted extends Incoming {
  /** Whether `managedFields` are already updated, as after server-side apply. */
  readonly isTracked?: boolean;
}

/** Replaces an object with a request body. @throws Refusal */
export function replace(core: Core, resource: Resource, ref: Ref, body: unknown, options: WriteOptions): Written {
  const before = existing(core, resource, ref);
  requireName(body, ref);
  const wanted = incoming(resource, body, ref, options);
  const { uid } = wanted.object.metadata;
  if (uid !== undefined && uid !== before.metadata.uid) {
    const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${before.metadata.uid}`;
    throw conflict(resource, ref.name, why);
  }
  return update(core, resource, before, wanted, options);
}

/** Returns the current object. @throws Refusal if it does not exist */
export function existing({ state }: Core, resource: Resource, ref: Ref): KubeObject {
  const { table, show } = formOf(resource);
  const stored = state.table(table).get(keyOf(ref));
  if (stored === undefined) throw notFound(resource, ref.name);
  return show(stored);
}

/** Updates an object, keeping the fields that clients may not change. @throws Refusal */
export function update(
  core: Core,
  resource: Resource,
  before: KubeObject,
  { object: wanted, warnings, malformed, isTracked = false }: Wanted,
  options: WriteOptions,
): Written {
  checkVersion(core, resource, before, wanted);
  const isStatus = options.subresource === 'status';
  const given = complete(resource.schema, wanted);
  const full = isStatus ? given : (resource.complete?.(given, before) ?? given);
  const allowed = isStatus ? statusOnly(core, resource, before, full) : withStatusOf(resource, before, full);
  const counted = countGeneration(core, resource, before, {
    ...allowed,
    metadata: keepIdentity(before.metadata, allowed.metadata),
  });
  const causes = [
    ...metadataCauses(resource, counted.metadata),
    ...metadataChangeCauses(before.metadata, counted.metadata),
    ...(isStatus
      ? statusCauses(resource, counted)
      : check(resource.schema, resource.hasStatus ? withStatus(counted, undefined) : counted)),
    ...(resource.check?.(counted, before) ?? []),
  ];
  if (causes.length > 0) throw refusalOf(core, resource, before.metadata.name, causes, malformed);
  const after = owned(core, resource, before, counted, options, isTracked);
  if (deepEqual(after, before)) return { object: before, created: false, warnings };
  const said = [...warnings, ...(resource.warn?.(after) ?? [])];
  if (options.dryRun === true) return { object: after, created: false, warnings: said };
  const { table, show, store } = formOf(resource);
  const goes = before.metadata.deletionTimestamp !== undefined && isOver(after);
  const stored = goes ? core.state.remove(table, store(after)) : core.state.put(table, store(after));
  return { object: show(stored), created: false, warnings: said };
}

/** Rejects an update that is based on an older resourceVersion. */
function checkVersion({ resources }: Core, resource: Resource, before: KubeObject, wanted: KubeObject): void {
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
function statusOnly({ resources }: Core, resource: Resource, before: KubeObject, after: KubeObject): KubeObject {
  const { status: _, ...rest } = before;
  const { managedFields, ...given } = after.metadata;
  const { managedFields: __, ...kept } = before.metadata;
  const metadata = {
    ...(resources.isCustom(resource) ? kept : { ...given, ownerReferences: before.metadata.ownerReferences }),
    ...(managedFields === undefined ? {} : { managedFields }),
  } as Metadata;
  return { ...rest, metadata, ...(after.status === undefined ? {} : { status: after.status }) };
}

/** Keeps the metadata that only the server sets. */
function keepIdentity(before: Metadata, after: Metadata): Metadata {
  const { uid, resourceVersion, generation, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds } = before;
  const kept: Record<string, unknown> = {
    ...after,
    uid: after.uid ?? uid,
    resourceVersion,
    generation,
    creationTimestamp,
    deletionTimestamp: deletionTimestamp ?? after.deletionTimestamp,
    deletionGracePeriodSeconds: after.deletionGracePeriodSeconds ?? deletionGracePeriodSeconds,
  };
  for (const field of Object.keys(kept)) if (kept[field] === undefined) delete kept[field];
  return kept as unknown as Metadata;
}

function countGeneration({ resources }: Core, resource: Resource, before: KubeObject, after: KubeObject): KubeObject {
  const { generation } = before.metadata;
  if (generation === undefined) return after;
  const isCustom = resources.isCustom(resource);
  if (!isCustom && !countsGenerations(resource)) return after;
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
function owned(
  core: Core,
  resource: Resource,
  before: KubeObject,
  after: KubeObject,
  options: WriteOptions,
  isTracked: boolean,
): KubeObject {
  const { managedFields: given, ...metadata } = after.metadata;
  const tracked = isTracked ? (given ?? []) : track(resource.schema, before, after, writerOf(core, resource, options));
  if (tracked.length === 0) return { ...after, metadata };
  const object = { ...after, metadata: { ...metadata, managedFields: tracked } };
  return keepTimes(before, object);
}
