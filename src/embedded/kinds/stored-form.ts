import { canonicalQuantity, isRecord } from '../../lib/base/index.ts';
import type { Fields } from '../json.ts';
import type { Schema } from '../resource.ts';

/**
 * Converts a value of a built-in kind to the form in which the API server stores it: without empty lists and maps and
 * without zeros of fields with `omitempty`, and with normalised quantities and times.
 */
export function storedForm<T>(schema: Schema, value: T): T {
  return stored(schema, value) as T;
}

function stored(schema: Schema, value: unknown): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined ? value : value.map((item) => stored(items, item));
  }
  if (isRecord(value)) return storedFields(schema, value);
  if (schema.format === 'quantity' && (typeof value === 'string' || typeof value === 'number')) {
    return canonicalQuantity(value) ?? value;
  }
  return typeof value === 'string' ? storedTime(schema.format, value) : value;
}

function storedFields(schema: Schema, value: Fields): Fields {
  const { properties, additionalProperties: others } = schema;
  if (properties === undefined) {
    if (typeof others !== 'object') return value;
    if (others.format === 'quantity') return storedAmounts(value);
    return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, stored(others, field)]));
  }
  const fields = Object.entries(value).flatMap(([name, given]): readonly [string, unknown][] => {
    const field = properties[name];
    if (field === undefined) return [[name, given]];
    const kept = stored(field, given);
    return isOmitted(field, kept) && schema.required?.includes(name) !== true ? [] : [[name, kept]];
  });
  return Object.fromEntries(fields);
}

/** Quantities of resources are rounded up to thousandths. */
const storedAmounts = (amounts: Fields): Fields =>
  Object.fromEntries(
    Object.entries(amounts).map(([name, amount]) => [name, canonicalQuantity(String(amount), 'milli') ?? amount]),
  );

function isOmitted(schema: Schema, value: unknown): boolean {
  if (value === undefined || value === null) return true;
  // a value without a schema, such as the default in a CustomResourceDefinition, is kept as it is
  if (Array.isArray(value)) return schema.type === 'array' && value.length === 0;
  // an empty map is removed, but an empty object such as `subresources.status: {}` has a meaning
  if (isRecord(value)) return schema.additionalProperties !== undefined && Object.keys(value).length === 0;
  return schema.omitsZero === true && (value === '' || value === 0 || value === false);
}

/** Whole seconds, or six decimal places for micro-time. */
function storedTime(format: string | undefined, text: string): string {
  if (format !== 'date-time' && format !== 'micro-time') return text;
  const time = Date.parse(text);
  if (Number.isNaN(time)) return text;
  const seconds = new Date(time).toISOString().slice(0, 19);
  const below = /\.([0-9]{1,6})/.exec(text)?.[1] ?? '';
  return format === 'date-time' ? `${seconds}Z` : `${seconds}.${below.padEnd(6, '0')}Z`;
}
