/** Parses patches by content type. */
import { isRecord } from '../../lib/base/index.ts';
import type { Patch } from '../objects.ts';
import type { Resource } from '../resource.ts';
import { badRequest } from '../status-error.ts';
import { parseText } from './body.ts';
import { mediaType, unsupported } from './media-type.ts';

const APPLY = 'application/apply-patch+yaml';
const JSON_PATCH = 'application/json-patch+json';
const MERGE = 'application/merge-patch+json';
const STRATEGIC = 'application/strategic-merge-patch+json';

/** Whether a group belongs to Kubernetes: those have no dot or end in .k8s.io. */
export const isBuiltInGroup = (group: string): boolean => !group.includes('.') || group.endsWith('.k8s.io');

/** Accepted patch types. Custom resources do not support strategic merge patches, as in Kubernetes. */
export const patchTypes = (resource: Resource): readonly string[] => [
  JSON_PATCH,
  MERGE,
  ...(isBuiltInGroup(resource.group) ? [STRATEGIC] : []),
  APPLY,
];

/** @throws StatusError if the resource does not accept the type, or the body is malformed */
export function patchOf(resource: Resource, contentType: string | undefined, bytes: Buffer, force: boolean): Patch {
  const type = mediaType(contentType);
  const accepted = patchTypes(resource);
  if (!accepted.includes(type)) throw unsupported(accepted);
  const body = parseText(bytes, type === APPLY ? 'yaml' : 'json');
  if (type === JSON_PATCH) return { type: 'json', operations: body };
  if (!isRecord(body)) throw badRequest('a patch of this type must be an object');
  if (type === APPLY) return { type: 'apply', body, force };
  return { type: type === MERGE ? 'merge' : 'strategic', body };
}
