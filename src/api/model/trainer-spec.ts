/** Which changes of a spec need a new trainer. Pure. */
import { deepEqual, isRecord } from '../../lib/base/index.ts';
import { FIELDS } from './fields.ts';
import type { ModelSpec } from './model.ts';
import { servingPolicyOf } from './serving.ts';
import { hasValidationRows } from './validation.ts';

/**
 * All that a trainer takes from a complete spec. Of `serving`, that is only whether rows are held out for validation: a Model that
 * serves `latest` may have none.
 */
export const trainerSpecOf = (spec: ModelSpec): object => ({
  fields: trainerFieldsOf(spec, ''),
  hasValidationRows: hasValidationRows(spec, servingPolicyOf(spec)),
});

/** Whether a trainer that was started with one of these specs can go on under the other. */
export const trainsAlike = (a: ModelSpec, b: ModelSpec): boolean =>
  a === b || deepEqual(trainerSpecOf(a), trainerSpecOf(b));

function trainerFieldsOf(value: unknown, prefix: string): unknown {
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).flatMap(([name, inner]) => {
    const path = `${prefix}${name}`;
    const isLeftOut = inner === undefined || FIELDS.get(path)?.keepsTrainer === true;
    return isLeftOut ? [] : [[name, trainerFieldsOf(inner, `${path}.`)]];
  });
  return Object.fromEntries(entries);
}
