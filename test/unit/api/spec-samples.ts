import { ModelSpec } from '../../../src/api/index.ts';
import { fieldsOf, isLeaf } from '../../fault/specs/fields.ts';
import { homeSpec } from '../../fault/specs/initial-specs.ts';
import { mutated } from '../../fault/specs/mutation.ts';
import { valuesOf } from '../../fault/specs/values.ts';

/** Valid specs of Models, with their defaults. Each field is set in at least one. */
export const sampleSpecs = (): readonly ModelSpec[] =>
  fieldsOf('Model')
    .filter(isLeaf)
    .flatMap((field) => valuesOf(field, 'valid').map((value) => ({ field, value })))
    .map((change) => mutated(homeSpec('Model'), { ...change, quality: 'valid', alongside: true }))
    .flatMap((spec) => ModelSpec.safeParse(spec).data ?? []);
