/** Handles get, list, watch, create, update, patch and delete requests. */
import type { Ref } from '../json.ts';
import type { Resource } from '../resource.ts';
import { badRequest, detailsOf } from '../status-error.ts';
import { deleteOptions, flagOf, listOptions, selection, writeOptions } from './options.ts';
import { formatObject, formatPage, negotiateFormat } from './output-format.ts';
import { patchOf } from './patch-types.ts';
import {
  bodyOf,
  methodNotSupported,
  type ObjectRequestContext,
  type RequestContext,
  readObject,
  resourceNotFound,
  respond,
  SUCCESS,
  warn,
} from './request.ts';
import { serveWatch } from './watch.ts';

const VERBS: Readonly<Record<string, string>> = {
  GET: 'get',
  HEAD: 'get',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

function requireVerb(resource: Resource, verb: string | undefined): void {
  if (verb === undefined || !resource.verbs.includes(verb)) throw methodNotSupported();
}

/** Handles requests for all objects of a kind, in one or all namespaces. */
export async function onCollection(context: RequestContext, resource: Resource): Promise<void> {
  const { cluster, request, reply, query, info } = context;
  const { objects, clock } = cluster;
  const format = negotiateFormat(request.headers.accept, query);
  const namespace = info.namespace ?? '';
  switch (request.method) {
    case 'GET':
    case 'HEAD': {
      if (flagOf(query, 'watch') === true) {
        requireVerb(resource, 'watch');
        return serveWatch(context, resource);
      }
      requireVerb(resource, 'list');
      respond(
        reply,
        formatPage(resource, objects.list(resource, listOptions(query, info.namespace)), format, clock.now()),
      );
      return;
    }
    case 'POST': {
      requireVerb(resource, 'create');
      if (resource.namespaced && namespace === '') throw methodNotSupported();
      const body = await readObject(context);
      const options = writeOptions(query, request.headers['user-agent'], undefined);
      const { object, warnings } = objects.create(resource, namespace, body, options);
      warn(reply, warnings);
      respond(reply, formatObject(resource, object, format, clock.now()), 201);
      return;
    }
    case 'DELETE': {
      requireVerb(resource, 'deletecollection');
      const options = deleteOptions(query, await readObject(context));
      const items = objects.deleteAll(resource, selection(query, info.namespace), options);
      const { resourceVersion } = objects.list(resource, { ...selection(query, info.namespace), limit: 1 });
      respond(reply, formatPage(resource, { items, resourceVersion }, format, clock.now()));
      return;
    }
    default:
      throw methodNotSupported();
  }
}

/** Handles requests for one object, its status or its scale. */
export async function onObject(
  context: ObjectRequestContext,
  subresource: 'status' | 'scale' | undefined,
): Promise<void> {
  const { cluster, request, reply, query, resource, ref } = context;
  const { objects, clock } = cluster;
  const format = negotiateFormat(request.headers.accept, query);
  const verb = VERBS[request.method];
  requireVerb(resource, verb);
  // A Scale has no table columns.
  const show = (object: Parameters<typeof formatObject>[1]) =>
    subresource === 'scale' && format.type === 'table' ? object : formatObject(resource, object, format, clock.now());
  if (verb === 'get') {
    respond(reply, show(objects.get(resource, ref, subresource)));
    return;
  }
  if (verb === 'delete') {
    if (subresource !== undefined) throw methodNotSupported();
    const { object, gone } = objects.delete(resource, ref, deleteOptions(query, await readObject(context)));
    const details = { ...detailsOf(resource, ref.name), uid: object.metadata.uid };
    respond(reply, gone ? { ...SUCCESS, details } : show(object));
    return;
  }
  const options = writeOptions(query, request.headers['user-agent'], subresource);
  if (verb === 'update') {
    const { object, created, warnings } = objects.replace(resource, ref, await readObject(context), options);
    warn(reply, warnings);
    respond(reply, show(object), created ? 201 : 200);
    return;
  }
  if (verb !== 'patch') throw methodNotSupported();
  const patch = patchOf(
    resource,
    request.headers['content-type'],
    await bodyOf(context),
    flagOf(query, 'force') ?? false,
  );
  if (patch.type === 'apply' && !query.get('fieldManager'))
    throw badRequest(
      'PatchOptions.meta.k8s.io "" is invalid: fieldManager: Required value: is required for apply patch',
    );
  const { object, created, warnings } = objects.patch(resource, ref, patch, options);
  warn(reply, warnings);
  respond(reply, show(object), created ? 201 : 200);
}

/** @throws StatusError if the path does not match the scope of the kind, such as a pod without a namespace */
export function refOf(resource: Resource, name: string, namespace: string | undefined): Ref {
  if (resource.namespaced !== (namespace !== undefined)) throw resourceNotFound();
  return { namespace: namespace ?? '', name };
}
