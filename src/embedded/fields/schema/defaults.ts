import { isRecord } from '../../../lib/base/index.ts';
import type { Schema } from '../../resource.ts';
import { fieldSchema } from './shape.ts';

/**
 * Fills in the defaults of the schema, also inside defaults. A null that the schema does not allow is replaced by the default or
 * removed. Unchanged parts are shared with `value`.
 */
export function applyDefaults<T>(schema: Schema, value: T): T {
  return withDefaults(schema, value) as T;
}

function withDefaults(schema: Schema, value: unknown): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined
      ? value
      : changed(value, (item) => withDefaults(items, item ?? defaultOf(items) ?? null));
  }
  if (!isRecord(value)) return value;
  const result: Record<string, unknown> = {};
  let isSame = true;
  for (const [name, given] of Object.entries(value)) {
    const field = fieldSchema(schema, name);
    const present = given === null && field !== undefined && field.nullable !== true ? defaultOf(field) : given;
    const filled = field === undefined ? present : withDefaults(field, present);
    if (filled !== given) isSame = false;
    if (filled !== undefined) result[name] = filled;
  }
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    if (field.default === undefined || value[name] !== undefined) continue;
    result[name] = withDefaults(field, field.default);
    isSame = false;
  }
  return isSame ? value : result;
}

/** A schema without a type allows null. */
const defaultOf = (schema: Schema): unknown => schema.default ?? (isAny(schema) ? null : undefined);

const isAny = (schema: Schema): boolean =>
  schema.type === undefined && schema.properties === undefined && schema['x-kubernetes-int-or-string'] !== true;

function changed(list: readonly unknown[], change: (item: unknown) => unknown): readonly unknown[] {
  const result = list.map(change);
  return result.every((item, index) => item === list[index]) ? list : result;
}
