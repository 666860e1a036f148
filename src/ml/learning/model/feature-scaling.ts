import type { InputScaling } from '../../data/index.ts';

/** Numbers of a spec are decimal text, and those of a version are often float32. */
const TOLERANCE = 1e-6;

/** A value is scaled as `(x - offset) * factor`. */
type Affine<Value = number> = Readonly<Record<'offset' | 'factor', Value>>;

export const scalingAt = ({ factor, offset }: InputScaling, feature: number): Affine => ({
  factor: typeof factor === 'number' ? factor : (factor[feature] ?? Number.NaN),
  offset: offset?.[feature] ?? 0,
});

/** Whether two scalings differ by rounding at most. */
export const isNear = (one: Affine<number | string>, other: Affine): boolean =>
  (['offset', 'factor'] as const).every(
    (key) => Math.abs(Number(one[key]) - other[key]) <= TOLERANCE * Math.abs(other[key]),
  );

export function isSameScaling(one: InputScaling, other: InputScaling, features: number): boolean {
  for (let i = 0; i < features; i++) if (!isNear(scalingAt(one, i), scalingAt(other, i))) return false;
  return true;
}
