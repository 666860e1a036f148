import { isRecord } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import type { Schema } from '../../resource.ts';
import { itemKey } from '../item-key.ts';
import { duplicate } from './causes.ts';

/** Reports duplicate items in sets and keyed lists of custom resources. Built-in kinds have their own rules. */
export function duplicateCauses(schema: Schema, value: unknown, path = ''): readonly Cause[] {
  const { properties = {}, additionalProperties: others, items } = schema;
  if (Array.isArray(value)) {
    const inner =
      items === undefined ? [] : value.flatMap((item, at) => duplicateCauses(items, item, `${path}[${at}]`));
    return [...duplicateItems(schema, value, path), ...inner];
  }
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([name, field]) => {
    const known = Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (known !== undefined) return duplicateCauses(known, field, path === '' ? name : `${path}.${name}`);
    return isRecord(others) ? duplicateCauses(others, field, `${path}[${name}]`) : [];
  });
}

function duplicateItems(schema: Schema, value: readonly unknown[], path: string): readonly Cause[] {
  const type = schema['x-kubernetes-list-type'];
  if (type !== 'set' && type !== 'map') return [];
  const keys = type === 'map' ? (schema['x-kubernetes-list-map-keys'] ?? []) : undefined;
  const seen = new Map<string, number>();
  return value.flatMap((item, index) => {
    const key = itemKey(item, keys);
    const name = JSON.stringify(key);
    const times = (seen.get(name) ?? 0) + 1;
    seen.set(name, times);
    return times === 2 ? [duplicate(`${path}[${index}]`, key)] : [];
  });
}
