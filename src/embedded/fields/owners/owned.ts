import { isRecord } from '../../../lib/base/index.ts';
import type { Schema } from '../../resource.ts';
import { itemsByStep } from '../list-items.ts';
import { fieldSchema, isNamed, shapeOf } from '../schema/shape.ts';
import { type FieldSet, fieldSet, type Path } from './field-set.ts';
import { fieldStep } from './fields-v1.ts';

/**
 * The fields that a manager owns by writing `value`: its leaves, and the entries of lists and maps around them. Objects that the
 * schema names are owned only if they are empty.
 */
export const fieldsOf = (schema: Schema, value: unknown): FieldSet => fieldSet(pathsTo(schema, value, []));

function* pathsTo(schema: Schema, value: unknown, path: Path): Generator<Path> {
  const shape = shapeOf(schema, value);
  if (shape.type === 'leaf') yield path;
  if (shape.type === 'map' && isRecord(value)) {
    for (const [name, field] of Object.entries(value)) {
      if (field === undefined) continue;
      const at = [...path, fieldStep(name)];
      yield* pathsTo(fieldSchema(schema, name) ?? {}, field, at);
      if (field === null || isEmptyObject(field) || !isNamed(schema, name)) yield at;
    }
  }
  if (shape.type === 'list') {
    for (const [step, same] of itemsByStep(shape, value)) {
      const at = [...path, step];
      if (same.length === 1) yield* pathsTo(shape.items, same[0], at);
      yield at;
    }
  }
}

const isEmptyObject = (value: unknown): boolean => isRecord(value) && Object.keys(value).length === 0;
