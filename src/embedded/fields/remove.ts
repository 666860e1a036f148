import { isRecord } from '../../lib/base/index.ts';
import type { Schema } from '../resource.ts';
import { stepOf } from './list-items.ts';
import { below, type FieldSet, has, isEmpty } from './owners/field-set.ts';
import { fieldStep } from './owners/fields-v1.ts';
import { fieldSchema, isNamed, shapeOf } from './schema/shape.ts';

/** Removes the fields of a set. Objects and lists that become empty stay. */
export function remove(schema: Schema, value: unknown, gone: FieldSet): unknown {
  if (isEmpty(gone)) return value;
  const shape = shapeOf(schema, value);
  if (shape.type === 'map' && isRecord(value)) {
    const kept = Object.entries(value).filter(([name]) => !has(gone, fieldStep(name)));
    return Object.fromEntries(
      kept.map(([name, field]) => [name, remove(fieldSchema(schema, name) ?? {}, field, below(gone, fieldStep(name)))]),
    );
  }
  if (shape.type === 'list' && Array.isArray(value)) {
    const steps = value.map((item) => [stepOf(shape, item), item] as const).filter(([step]) => !has(gone, step));
    return steps.map(([step, item]) => remove(shape.items, item, below(gone, step)));
  }
  return value;
}

/**
 * Adds the named fields above the members of a set. Ownership sets leave them out, but removing everything in
 * `spec.strategy` has to remove `spec.strategy` too.
 */
export function withNamedFields(schema: Schema, set: FieldSet): FieldSet {
  const items = schema.items ?? {};
  return new Map(
    [...set].map(([step, node]) => {
      const name = step.slice(2);
      const isField = step.startsWith('f:');
      const inner = isField ? (fieldSchema(schema, name) ?? {}) : items;
      const isMember = node.isMember || (isField && isNamed(schema, name) && node.below.size > 0);
      return [step, { isMember, below: withNamedFields(inner, node.below) }];
    }),
  );
}
