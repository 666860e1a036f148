import { type KindName, type ModelSpec, withDefaults } from '../../../src/api/index.ts';

/** A stored spec with the defaults that the API server leaves to the operator. */
export function withAllDefaults(kind: KindName, spec: unknown): unknown {
  if (kind !== 'Model') return spec;
  const stored = spec as ModelSpec;
  // Parsing does not add the data that code implies either.
  return { ...withDefaults(stored), ...(stored.data === undefined && { data: undefined }) };
}
