import { isRecord } from '../../lib/base/index.ts';
import { BadInputError } from '../data/index.ts';

/** Dimensions of the largest tensor that is accepted. */
const MAX_DIMENSIONS = 6;

/**
 * Converts an instance that is a nested list, as clients of TensorFlow Serving send images, to a flat row. A tensor in an object with
 * a single key, its name, is accepted too. Everything else is returned as it is.
 * @param shape of an instance; undefined if it is a flat row
 * @throws BadInputError if the tensor is ragged, or has another shape
 */
export function flattened(instance: unknown, i: number, shape: readonly number[] | undefined): unknown {
  const tensor = unnamed(instance);
  if (!Array.isArray(tensor) || !Array.isArray(tensor[0])) return tensor;
  const found = shapeOf(tensor);
  if (shape !== undefined && !isSameShape(found, shape)) {
    throw new BadInputError(`Instance ${i} has the shape ${shown(found)}; the model takes ${shown(shape)}.`);
  }
  if (!hasSizes(tensor, found)) {
    throw new BadInputError(`Instance ${i} is a nested list whose parts have different lengths.`);
  }
  return tensor.flat(found.length - 1);
}

function unnamed(instance: unknown): unknown {
  if (!isRecord(instance)) return instance;
  const values = Object.values(instance);
  return values.length === 1 && Array.isArray(values[0]) ? values[0] : instance;
}

/** Sizes of the first list on each level. */
function shapeOf(tensor: readonly unknown[]): readonly number[] {
  const sizes: number[] = [];
  for (let part: unknown = tensor; Array.isArray(part) && sizes.length < MAX_DIMENSIONS; part = part[0]) {
    sizes.push(part.length);
  }
  return sizes;
}

function hasSizes(part: unknown, [size, ...inner]: readonly number[]): boolean {
  if (size === undefined) return !Array.isArray(part);
  return Array.isArray(part) && part.length === size && part.every((one) => hasSizes(one, inner));
}

/** Dimensions of size 1 at the end make no difference: a grey image can be 28 x 28 or 28 x 28 x 1. */
const isSameShape = (one: readonly number[], other: readonly number[]): boolean =>
  String(trimmed(one)) === String(trimmed(other));

const trimmed = (shape: readonly number[]): readonly number[] =>
  shape.slice(0, shape.findLastIndex((n) => n !== 1) + 1);

const shown = (shape: readonly number[]): string => shape.join(' x ');
