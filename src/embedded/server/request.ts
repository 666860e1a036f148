/** A request with its parsed path, user and reply, and functions that all handlers use. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Dependencies } from '../dependencies.ts';
import type { Fields, Ref } from '../json.ts';
import type { Objects } from '../objects.ts';
import type { Pods } from '../pod-access.ts';
import type { Resource, Resources } from '../resource.ts';
import { methodNotAllowed, StatusError } from '../status-error.ts';
import { parseText, readBody } from './body.ts';
import type { User } from './credentials.ts';
import { mediaType, unsupported } from './media-type.ts';
import type { RequestInfo } from './path.ts';
import { decodeObject, PROTOBUF } from './protobuf/decode.ts';

/** The parts of the cluster that the server uses. */
export interface Cluster extends Dependencies {
  readonly objects: Objects;
  readonly resources: Resources;
  readonly pods: Pods;
  /** Returns the token of a service account. Without it the server issues none. */
  readonly tokenOf?: (account: Ref) => string;
}

export interface RequestContext {
  readonly cluster: Cluster;
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly info: RequestInfo;
  readonly query: URLSearchParams;
  readonly user: User;
  /** Aborted when the client disconnects or the server closes. */
  readonly signal: AbortSignal;
}

/** A request for one object. */
export interface ObjectRequestContext extends RequestContext {
  readonly resource: Resource;
  readonly ref: Ref;
}

export const resourceNotFound = (): StatusError =>
  new StatusError(404, 'NotFound', 'the server could not find the requested resource', {});

export const methodNotSupported = (): StatusError =>
  methodNotAllowed('the server does not allow this method on the requested resource');

/** The answer to a write that returns no object. */
export const SUCCESS = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success' } as const;

export function respond(reply: FastifyReply, body: Fields, code = 200, type = 'application/json'): FastifyReply {
  return reply.code(code).type(type).send(JSON.stringify(body));
}

/** Syncs the objects after the other requests that have arrived, so that one sync serves them all. @throws StatusError */
export async function syncSoon(objects: Objects): Promise<void> {
  await nextTurn();
  objects.sync();
}

/** Adds `Warning` headers (RFC 9110), which kubectl prints. Removes characters that are not allowed in headers. */
export function warn(reply: FastifyReply, warnings: readonly string[]): void {
  const quoted = warnings.map((text) => `299 - "${text.replace(/[^\x20-\x7e]+/g, ' ').replace(/["\\]/g, '\\$&')}"`);
  if (quoted.length > 0) reply.header('warning', quoted);
}

export const bodyOf = ({ request }: RequestContext): Promise<Buffer> =>
  readBody(request.raw, request.headers['content-length']);

const OBJECT_TYPES = ['application/json', 'application/yaml', PROTOBUF];

/** Reads the object in the body, undefined if there is no body. @throws StatusError */
export async function readObject(context: RequestContext): Promise<unknown> {
  const bytes = await bodyOf(context);
  if (bytes.length === 0) return undefined;
  const type = mediaType(context.request.headers['content-type']) || 'application/json';
  if (!OBJECT_TYPES.includes(type)) throw unsupported(OBJECT_TYPES);
  if (type === PROTOBUF) return decodeObject(bytes);
  return parseText(bytes, type === 'application/yaml' ? 'yaml' : 'json');
}
