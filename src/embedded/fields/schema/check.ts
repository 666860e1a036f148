import { deepEqual, isRecord } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import type { Fields } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { invalidValue, required, tooLong, tooMany, unsupported, wrongType } from './causes.ts';
import { hasFormat } from './formats.ts';

/**
 * Validates a value against its schema, with the messages of the Kubernetes API server.
 * @param path path of the value, such as `status`; empty for a whole object. Messages name fields relative to the value.
 */
export function check(schema: Schema, value: unknown, path = ''): readonly Cause[] {
  const causes = causesOf(schema, value, '');
  if (path === '') return causes;
  return causes.map((cause) => ({ ...cause, field: cause.field === '' ? path : `${path}.${cause.field}` }));
}

function causesOf(schema: Schema, value: unknown, path: string): readonly Cause[] {
  if (value === null) return schema.nullable === true ? [] : typeCauses(schema, value, path);
  const common = [...typeCauses(schema, value, path), ...enumCauses(schema, value, path)];
  if (typeof value === 'string') return [...common, ...textCauses(schema, value, path)];
  if (typeof value === 'number') return [...common, ...numberCauses(schema, value, path)];
  if (Array.isArray(value)) return [...common, ...listCauses(schema, value, path)];
  return isRecord(value) ? [...common, ...objectCauses(schema, value, path)] : common;
}

const inBody = (path: string, violation: string): string => `${path} in body ${violation}`;

function typeCauses(schema: Schema, value: unknown, path: string): readonly Cause[] {
  const wanted = schema['x-kubernetes-int-or-string'] === true ? ['integer', 'string'] : [schema.type ?? ''];
  const given = typeName(value);
  const fits = wanted.includes(given) || (given === 'integer' && wanted.includes('number'));
  if (fits || wanted.includes('')) return [];
  return [wrongType(path, given, inBody(path, `must be of type ${wanted.join(',')}: "${given}"`))];
}

function typeName(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  return Number.isInteger(value) ? 'integer' : typeof value;
}

function enumCauses(schema: Schema, value: unknown, path: string): readonly Cause[] {
  if (schema.enum === undefined || schema.enum.some((one) => deepEqual(one, value))) return [];
  return [unsupported(path, value, schema.enum)];
}

function textCauses(schema: Schema, value: string, path: string): readonly Cause[] {
  const { maxLength, minLength = 0, pattern, format } = schema;
  const length = [...value].length;
  const causes: Cause[] = [];
  if (maxLength !== undefined && length > maxLength) causes.push(tooLong(path, maxLength));
  else if (length < minLength) {
    causes.push(invalidValue(path, value, inBody(path, `should be at least ${minLength} chars long`)));
  } else if (pattern !== undefined && !new RegExp(pattern).test(value)) {
    causes.push(invalidValue(path, value, inBody(path, `should match '${pattern}'`)));
  }
  if (format !== undefined && !hasFormat(value, format)) {
    causes.push(wrongType(path, value, inBody(path, `must be of type ${format}: ${JSON.stringify(value)}`)));
  }
  return causes;
}

function numberCauses(schema: Schema, value: number, path: string): readonly Cause[] {
  const { minimum, maximum } = schema;
  const violation = (text: string): readonly Cause[] => [invalidValue(path, value, inBody(path, text))];
  if (minimum !== undefined && value < minimum) return violation(`should be greater than or equal to ${minimum}`);
  if (maximum !== undefined && value > maximum) return violation(`should be less than or equal to ${maximum}`);
  return [];
}

function listCauses(schema: Schema, value: readonly unknown[], path: string): readonly Cause[] {
  const { items, minItems = 0, maxItems } = schema;
  const causes = items === undefined ? [] : value.flatMap((item, index) => causesOf(items, item, `${path}[${index}]`));
  if (value.length < minItems) {
    causes.push(invalidValue(path, value.length, inBody(path, `should have at least ${minItems} items`)));
  }
  if (maxItems !== undefined && value.length > maxItems) causes.push(tooMany(path, value.length, maxItems));
  return causes;
}

function objectCauses(schema: Schema, value: Fields, path: string): readonly Cause[] {
  const { properties = {}, additionalProperties: others, minProperties = 0, maxProperties } = schema;
  const at = (name: string): string => (path === '' ? name : `${path}.${name}`);
  const causes: Cause[] = [];
  const count = Object.keys(value).length;
  if (count < minProperties) {
    causes.push(invalidValue(path, count, inBody(path, `should have at least ${minProperties} properties`)));
  }
  if (maxProperties !== undefined && count > maxProperties) causes.push(tooMany(path, count, maxProperties));
  for (const [name, field] of Object.entries(value)) {
    if (field === undefined) continue;
    const known = Object.hasOwn(properties, name) ? properties[name] : others;
    if (typeof known === 'object') causes.push(...causesOf(known, field, at(name)));
  }
  const missing = (schema.required ?? []).filter((name) => value[name] === undefined);
  return [...causes, ...missing.map((name) => required(at(name)))];
}
