/** Routes requests below `/api` and `/apis` to their handlers. */
import type { FastifyReply } from 'fastify';
import { resourceText } from '../resource.ts';
import { methodNotAllowed, StatusError } from '../status-error.ts';
import { answerReview, reviewOf } from './access-reviews.ts';
import { isBuiltInGroup } from './patch-types.ts';
import type { RequestInfo } from './path.ts';
import { bind } from './pods/binding.ts';
import { evict } from './pods/eviction.ts';
import { serveLog } from './pods/log.ts';
import { serveProxy } from './pods/proxy.ts';
import { podTarget, serviceTarget } from './pods/target.ts';
import {
  methodNotSupported,
  type ObjectRequestContext,
  type RequestContext,
  readObject,
  resourceNotFound,
  respond,
} from './request.ts';
import { issueToken } from './service-account-tokens.ts';
import { onCollection, onObject, refOf } from './verbs.ts';

/** Subresources of pods that the embedded cluster does not support, with their kubectl commands. */
const UNSUPPORTED = new Map([
  ['exec', 'exec'],
  ['attach', 'attach'],
  ['ephemeralcontainers', 'debug'],
  ['resize', 'resize'],
]);

export const unsupportedAction = (what: string) =>
  methodNotAllowed(`the embedded cluster does not support "${what}". Use a kind cluster: murmur up --cluster kind`);

/** The error for an unknown resource, with a hint if it is a built-in kind of Kubernetes. */
function unsupportedKind({ group, plural }: RequestInfo): StatusError {
  if (!isBuiltInGroup(group)) return resourceNotFound();
  const message = `the embedded cluster does not support ${resourceText({ group, plural })}. Use a kind cluster: murmur up --cluster kind`;
  return new StatusError(404, 'NotFound', message, {});
}

/** Answers the request, also with a stream. @throws StatusError */
export async function serveResource(context: RequestContext): Promise<FastifyReply> {
  const { cluster, request, reply, info, user } = context;
  const { group, version, plural, name, namespace, subresource } = info;
  const resource = cluster.resources.find(group, version, plural);
  if (resource === undefined) {
    const review = reviewOf(info);
    if (review === undefined) throw unsupportedKind(info);
    if (request.method !== 'POST' || name !== undefined) throw methodNotSupported();
    return respond(reply, answerReview(review, await readObject(context), user), 201);
  }
  if (name === undefined) {
    if (namespace !== undefined && !resource.namespaced) throw resourceNotFound();
    await onCollection(context, resource);
    return reply;
  }
  if (subresource === 'proxy' && group === '' && namespace !== undefined) {
    // Its name may include a port.
    if (plural === 'pods') await serveProxy(context, podTarget(cluster, namespace, name));
    else if (plural === 'services') await serveProxy(context, serviceTarget(cluster, namespace, name));
    else throw resourceNotFound();
    return reply;
  }
  const objectContext: ObjectRequestContext = { ...context, resource, ref: refOf(resource, name, namespace) };
  if (subresource === undefined) await onObject(objectContext, undefined);
  else if (subresource === 'status' && resource.hasStatus) await onObject(objectContext, 'status');
  else if (subresource === 'scale' && resource.scale !== undefined) await onObject(objectContext, 'scale');
  else if (group === '' && plural === 'pods') await onPod(objectContext, subresource);
  else if (group === '' && plural === 'serviceaccounts' && subresource === 'token' && request.method === 'POST')
    await issueToken(objectContext);
  else throw resourceNotFound();
  return reply;
}

async function onPod(context: ObjectRequestContext, subresource: string): Promise<void> {
  const missing = UNSUPPORTED.get(subresource);
  if (missing !== undefined) throw unsupportedAction(missing);
  const { method } = context.request;
  switch (subresource) {
    case 'log':
      if (method !== 'GET') throw methodNotSupported();
      return serveLog(context);
    case 'binding':
      if (method !== 'POST') throw methodNotSupported();
      return bind(context);
    case 'eviction':
      if (method !== 'POST') throw methodNotSupported();
      return evict(context);
    case 'portforward':
      throw methodNotAllowed('a port-forward needs a connection that can be upgraded to SPDY/3.1 or a WebSocket');
    default:
      throw resourceNotFound();
  }
}
