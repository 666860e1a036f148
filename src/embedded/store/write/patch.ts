import { apply, applyConflict, checkConfiguration, jsonPatch, mergePatch, strategicPatch } from '../../fields/index.ts';
import { invalidValue, required } from '../../fields/schema/causes.ts';
import type { KubeObject, Ref } from '../../json.ts';
import type { Patch, WriteOptions, WriteResult } from '../../objects.ts';
import type { Resource } from '../../resource.ts';
import { conflict, invalid, notFound, StatusError } from '../../status-error.ts';
import type { StoreContext } from '../context.ts';
import { createFrom } from './create.ts';
import { fieldManagerOf } from './field-manager.ts';
import { decodeBody, requireName } from './read-object.ts';
import { existing, find, update } from './update.ts';

type PlainPatch = Exclude<Patch, { readonly type: 'apply' }>;
type ApplyPatch = Extract<Patch, { readonly type: 'apply' }>;

/** Applies a patch to an object. @throws StatusError */
export function patch(
  context: StoreContext,
  resource: Resource,
  ref: Ref,
  by: Patch,
  options: WriteOptions,
): WriteResult {
  if (by.type === 'apply') return applyTo(context, resource, ref, by, options);
  const before = existing(context, resource, ref);
  const patched = patchedBy(context, resource, before, by);
  const strict = (problem: string): StatusError =>
    invalid({ group: '', plural: '', kind: '' }, '', [invalidValue('patch', JSON.stringify(patched), problem)]);
  return update(context, resource, before, decodeBody(resource, patched, ref, options, strict), options);
}

/** Applies a patch to any value. @throws StatusError */
export function patchedBy({ resources }: StoreContext, resource: Resource, value: unknown, by: PlainPatch): unknown {
  if (by.type === 'json') return jsonPatch(value, by.operations);
  if (by.type === 'merge') return mergePatch(value, by.body);
  if (!resources.isCustom(resource)) return strategicPatch(resource.schema, value, by.body);
  const accepted = ['json-patch+json', 'merge-patch+json', 'apply-patch+yaml'].map((type) => `application/${type}`);
  const message = `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`;
  throw new StatusError(415, 'UnsupportedMediaType', message);
}

/** Server-side apply. Creates missing objects. */
function applyTo(
  context: StoreContext,
  resource: Resource,
  ref: Ref,
  by: ApplyPatch,
  options: WriteOptions,
): WriteResult {
  if (options.fieldManager === undefined || options.fieldManager === '') {
    const cause = required('fieldManager', 'is required for apply patch');
    throw invalid({ group: 'meta.k8s.io', plural: '', kind: 'PatchOptions' }, '', [cause]);
  }
  const live = find(context, resource, ref);
  if (live === undefined && options.subresource !== undefined) throw notFound(resource, ref.name);
  checkConfiguration(resource.schema, by.body);
  const { object: config, warnings } = decodeBody(resource, by.body, ref, { ...options, fieldValidation: 'Ignore' });
  const { object, conflicts } = apply(
    resource.schema,
    live,
    config,
    fieldManagerOf(context, resource, options),
    by.force,
  );
  if (conflicts.length > 0) throw applyConflict(conflicts);
  if (live !== undefined) return update(context, resource, live, { object, warnings, isTracked: true }, options);
  const { uid, resourceVersion: _, managedFields, ...metadata } = object.metadata;
  if (uid !== undefined) {
    const why = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
    throw conflict(resource, ref.name, why);
  }
  requireName(by.body, ref);
  return createFrom(
    context,
    resource,
    { object: { ...object, metadata } as KubeObject, warnings },
    options,
    managedFields,
  );
}
