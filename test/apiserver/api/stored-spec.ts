import { type KindName, type ModelSpec, withDefaults } from '../../../src/api/index.ts';

/** A stored spec with the defaults that the API server leaves to the operator. */
export const withAllDefaults = (kind: KindName, spec: unknown): unknown =>
  kind === 'Model' ? withDefaults(spec as ModelSpec) : spec;
