import { deepEqual, isRecord } from '../../lib/base/index.ts';
import type { Fields } from '../json.ts';
import { asRecord } from '../json.ts';
import type { Schema } from '../resource.ts';
import { itemsByStep, type ListShape } from './list-items.ts';
import { type FieldSet, fieldSet, type Path } from './owners/field-set.ts';
import { fieldStep } from './owners/fields-v1.ts';
import { fieldSchema, type Shape, shapeOf } from './schema/shape.ts';

/** The fields that a change added, removed or modified. */
export interface Comparison {
  readonly added: FieldSet;
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

type Found = Readonly<Record<keyof Comparison, Path[]>>;

/** Compares two values of a schema field by field. */
export function compare(schema: Schema, before: unknown, after: unknown): Comparison {
  const found: Found = { added: [], modified: [], removed: [] };
  compareAt(schema, before, after, [], found);
  return { added: fieldSet(found.added), modified: fieldSet(found.modified), removed: fieldSet(found.removed) };
}

/** `undefined` means absent; null is a value. */
function compareAt(schema: Schema, before: unknown, after: unknown, path: Path, found: Found): void {
  if (before === after) return;
  const [old, now] = [shapeOf(schema, before), shapeOf(schema, after)];
  const seen = after === undefined ? old : now;
  // without a type in the schema, a value may have changed its type: then both values are listed completely
  if (before !== undefined && after !== undefined && old.type !== now.type)
    partsOrLeaf(old, schema, before, after, path, found);
  const isLeaf = partsOrLeaf(seen, schema, before, after, path, found);
  if (isLeaf) return;
  if (before === undefined) found.added.push(path);
  else if (after === undefined) found.removed.push(path);
}

/** Returns true if the value was compared as a whole. */
function partsOrLeaf(shape: Shape, schema: Schema, before: unknown, after: unknown, path: Path, found: Found): boolean {
  if (shape.type === 'leaf' || (sizeOf(shape, before) === 0 && sizeOf(shape, after) === 0)) {
    if (before === undefined) found.added.push(path);
    else if (after === undefined) found.removed.push(path);
    else if (!deepEqual(before, after)) found.modified.push(path);
    return true;
  }
  if (shape.type === 'list') {
    compareItems(shape, before, after, path, found);
    return false;
  }
  const [old, now]: readonly Fields[] = [asRecord(before), asRecord(after)];
  for (const name of new Set([...Object.keys(old ?? {}), ...Object.keys(now ?? {})])) {
    compareAt(fieldSchema(schema, name) ?? {}, old?.[name], now?.[name], [...path, fieldStep(name)], found);
  }
  return false;
}

function sizeOf(shape: Shape, value: unknown): number {
  if (shape.type === 'list') return Array.isArray(value) ? value.length : 0;
  return isRecord(value) ? Object.keys(value).length : 0;
}

function compareItems(shape: ListShape, before: unknown, after: unknown, path: Path, found: Found): void {
  const [old, now] = [itemsByStep(shape, before), itemsByStep(shape, after)];
  for (const step of new Set([...old.keys(), ...now.keys()])) {
    const [was, is, at] = [old.get(step) ?? [], now.get(step) ?? [], [...path, step]];
    if (was.length > 1 && is.length > 1) {
      if (!deepEqual(was, is)) found.modified.push(at);
      continue;
    }
    // duplicate items are not compared field by field
    compareAt(shape.items, was.length > 1 ? undefined : was[0], is.length > 1 ? undefined : is[0], at, found);
    if (was.length > 1) found.removed.push(at);
    if (is.length > 1) found.added.push(at);
  }
}
