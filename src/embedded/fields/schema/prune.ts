import { isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { fieldSchema } from './shape.ts';

const META: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/** Removes fields that are not in the schema, and returns their paths: `spec.netwrok`, `spec.containers[0].imag`. */
export function prune<T>(schema: Schema, value: T): { readonly value: T; readonly unknown: readonly string[] } {
  const unknown: string[] = [];
  const known = pruned(schema, value, '', unknown) as T;
  return { value: known, unknown: unknown.sort() };
}

function pruned(schema: Schema, value: unknown, path: string, unknown: string[]): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    if (items === undefined) return value;
    const result = value.map((item, index) => pruned(items, item, `${path}[${index}]`, unknown));
    return result.every((item, index) => item === value[index]) ? value : result;
  }
  return isRecord(value) ? prunedObject(schema, value, path, unknown) : value;
}

function prunedObject(schema: Schema, value: Fields, path: string, unknown: string[]): Fields {
  // an object in place of a scalar is reported by check()
  if (schema.type !== undefined && schema.type !== 'object') return value;
  const result: Record<string, unknown> = {};
  let isSame = true;
  for (const [name, given] of Object.entries(value)) {
    const at = path === '' ? name : `${path}.${name}`;
    const field = fieldSchema(schema, name);
    if (field === undefined && !(schema['x-kubernetes-embedded-resource'] === true && META.has(name))) {
      unknown.push(at);
      isSame = false;
      continue;
    }
    const kept = field === undefined ? given : pruned(field, given, at, unknown);
    if (kept !== given) isSame = false;
    result[name] = kept;
  }
  return isSame ? value : result;
}
