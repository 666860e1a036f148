import { isRecord } from '../../../lib/base/index.ts';
import type { Schema } from '../../resource.ts';

/** How a value is merged, compared and owned: as one leaf, or by its parts. */
export type Shape =
  | { readonly type: 'leaf' }
  | { readonly type: 'map' }
  /** `keys` identify an item. Without them it is a set, whose items identify themselves. */
  | { readonly type: 'list'; readonly items: Schema; readonly keys: readonly string[] | undefined };

const LEAF: Shape = { type: 'leaf' };
const MAP: Shape = { type: 'map' };
/** Schema of values without one: maps are merged, lists are replaced. */
const ANY: Schema = {};

/** The shape of a value. Taken from the value itself if the schema has no type. */
export function shapeOf(schema: Schema, value: unknown): Shape {
  const type = schema.type ?? typeOf(schema, value);
  if (type === 'object') return schema['x-kubernetes-map-type'] === 'atomic' ? LEAF : MAP;
  return type === 'array' ? listShape(schema) : LEAF;
}

function typeOf(schema: Schema, value: unknown): 'object' | 'array' | 'leaf' {
  if (schema['x-kubernetes-int-or-string'] === true) return 'leaf';
  if (Array.isArray(value)) return 'array';
  return isRecord(value) || value === null || value === undefined ? 'object' : 'leaf';
}

function listShape(schema: Schema): Shape {
  const items = schema.items ?? ANY;
  const keys = schema['x-kubernetes-list-map-keys'];
  const strategy = schema['x-kubernetes-patch-strategy'];
  const mergeKey = schema['x-kubernetes-patch-merge-key'];
  switch (schema['x-kubernetes-list-type']) {
    case 'map':
      return { type: 'list', items, keys: keys ?? [] };
    case 'set':
      return { type: 'list', items, keys: undefined };
    case 'atomic':
      return LEAF;
  }
  if (strategy?.startsWith('merge') !== true) return LEAF;
  return { type: 'list', items, keys: mergeKey === undefined ? undefined : [mergeKey] };
}

/** The schema of an object's field, undefined if the schema has no such field. */
export function fieldSchema(schema: Schema, name: string): Schema | undefined {
  const { properties, additionalProperties: others } = schema;
  if (properties !== undefined && Object.hasOwn(properties, name)) return properties[name];
  if (typeof others === 'object') return others;
  const isOpen = properties === undefined || schema['x-kubernetes-preserve-unknown-fields'] === true;
  return others === true || (others === undefined && isOpen) ? ANY : undefined;
}

/** Whether the schema names the field, in contrast to a key of a map. */
export const isNamed = (schema: Schema, name: string): boolean =>
  schema.properties !== undefined && Object.hasOwn(schema.properties, name);
