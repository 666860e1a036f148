/** Decodes objects that Go clients send as protobuf. */
import type { Fields } from '../../json.ts';
import { badRequest } from '../../status-error.ts';
import { unsupported } from '../media-type.ts';
import { MESSAGES } from './messages.ts';
import { items } from './wire.ts';

export const PROTOBUF = 'application/vnd.kubernetes.protobuf';
const MAGIC = Buffer.from('k8s\0');

/** @throws StatusError if the body is malformed, or the kind is accepted as JSON only */
export function decodeObject(bytes: Buffer): Fields {
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC))
    throw badRequest('the body is not a protobuf message of Kubernetes');
  const { typeMeta, raw } = decodeMessage('Unknown', bytes.subarray(MAGIC.length));
  const { apiVersion, kind } = (typeMeta ?? {}) as Fields;
  if (typeof kind !== 'string' || !Object.hasOwn(MESSAGES, kind))
    throw unsupported(['application/json', 'application/yaml']);
  return { apiVersion, kind, ...decodeMessage(kind, Buffer.isBuffer(raw) ? raw : Buffer.alloc(0)) };
}

function decodeMessage(name: string, bytes: Buffer): Fields {
  const known = MESSAGES[name] ?? {};
  const fields: Record<string, unknown> = {};
  for (const { field, value } of items(bytes)) {
    const [key, type = 'string'] = known[field]?.split(' ') ?? [];
    // Ignore fields of newer versions, as any older server does.
    if (key === undefined) continue;
    if (type.startsWith('[')) {
      fields[key] = [...((fields[key] as unknown[]) ?? []), decodeValue(type.slice(1, -1), value) ?? ''];
    } else if (type.startsWith('{')) {
      const [name, content] = entryOf(type.slice(1, -1), value);
      if (name === '__proto__') throw badRequest('the field name "__proto__" is not allowed');
      fields[key] = { ...(fields[key] as Fields | undefined), [name]: content };
    } else {
      const decoded = decodeValue(type, value);
      if (decoded !== undefined) fields[key] = decoded;
    }
  }
  return fields;
}

/** Decodes a map entry: field 1 is the key, field 2 the value. */
function entryOf(type: string, value: bigint | Buffer): readonly [string, unknown] {
  let [name, content]: [string, unknown] = ['', ''];
  for (const item of items(Buffer.isBuffer(value) ? value : Buffer.alloc(0))) {
    if (item.field === 1) name = String(item.value);
    else content = decodeValue(type, item.value) ?? '';
  }
  return [name, content];
}

/** Decodes a value. Undefined if it means that the field is not set. */
function decodeValue(type: string, value: bigint | Buffer): unknown {
  if (typeof value === 'bigint') {
    if (value === 0n && !type.endsWith('?')) return undefined;
    return type.startsWith('bool') ? value !== 0n : Number(value);
  }
  if (type === 'raw') return value;
  if (type === 'bytes') return value.toString('base64');
  if (type === 'string') return value.length === 0 ? undefined : value.toString('utf8');
  if (type === 'Time' || type === 'MicroTime') return timeOf(value, type === 'MicroTime');
  if (type === 'IntOrString') {
    const { isString, int, string } = decodeMessage('Choice', value);
    return isString === true ? (string ?? '') : (int ?? 0);
  }
  return decodeMessage(type, value);
}

/** Decodes a time as RFC 3339, with whole seconds or microseconds. Undefined if it is not set. */
function timeOf(value: Buffer, micro: boolean): string | undefined {
  const { seconds, nanos } = decodeMessage('Timestamp', value);
  if (typeof seconds !== 'number' || Math.abs(seconds) > 8.64e12) return undefined;
  const whole = new Date(seconds * 1000).toISOString().slice(0, 19);
  return micro ? `${whole}.${String(Math.floor(Number(nanos ?? 0) / 1000)).padStart(6, '0')}Z` : `${whole}Z`;
}
