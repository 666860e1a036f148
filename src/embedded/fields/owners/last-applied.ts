import { isRecord } from '../../../lib/base/index.ts';
import { type KubeObject, parseRecord } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { compare } from '../compare.ts';
import { difference, type FieldSet } from './field-set.ts';
import { fieldsOf } from './owned.ts';

/** The manager that takes over fields from client-side `kubectl apply`. */
const KUBECTL = 'kubectl';
const ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration';
/** Size limit of all annotations of an object, in bytes. */
const MAX_BYTES = 256 * 1024;

/**
 * The fields that an earlier client-side `kubectl apply` set and that are unchanged. kubectl may take them over with server-side
 * apply without a conflict. Undefined if there was no such apply.
 */
export function appliedBefore(schema: Schema, live: KubeObject, manager: string): FieldSet | undefined {
  const text = live.metadata.annotations?.[ANNOTATION];
  if (manager !== KUBECTL || text === undefined || text === '') return undefined;
  const last = parseRecord(text);
  if (last?.apiVersion !== live.apiVersion) return undefined;
  const { added, modified, removed } = compare(schema, last, live);
  return [added, modified, removed].reduce(difference, fieldsOf(schema, last));
}

/** Updates kubectl's last-applied annotation, if the object has one and kubectl applied it. */
export function withLastApplied(object: KubeObject, config: KubeObject, manager: string): KubeObject {
  const annotations = object.metadata.annotations;
  if (manager !== KUBECTL || (annotations?.[ANNOTATION] ?? '') === '') return object;
  const { [ANNOTATION]: _, ...own } = config.metadata.annotations ?? {};
  const metadata =
    config.metadata.annotations === undefined ? config.metadata : { ...config.metadata, annotations: own };
  const updated = { ...annotations, [ANNOTATION]: `${JSON.stringify(sorted({ ...config, metadata }))}\n` };
  const size = Object.entries(updated).reduce((sum, [name, value]) => sum + Buffer.byteLength(name + value), 0);
  const { [ANNOTATION]: __, ...others } = updated;
  return { ...object, metadata: { ...object.metadata, annotations: size > MAX_BYTES ? others : updated } };
}

/** Sorts fields by name, as Go does. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isRecord(value)) return value;
  const fields = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, sorted(field)]));
}
