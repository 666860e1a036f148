/** The way back: a Model for a complete spec that has been signed, or that an earlier release has stored. Pure. See ADR 42. */
import { deepEqual } from '../../../lib/base/index.ts';
import { ANNOTATIONS } from '../../names.ts';
import { withValue } from '../../rules.ts';
import { LEARNING_DEFAULTS } from '../learning.ts';
import type { ModelSpec, WrittenModel, WrittenSpec } from '../model.ts';
import { completeSpec, without } from './complete-spec.ts';
import { EXPLICIT_PATHS } from './encoding.ts';
import { meaningOf, SPLIT_SIZES, spellingOf } from './spelling.ts';

/** Without what a complete spec has although nobody need have written it. It may break a rule until its settings are put back. */
function bareSpecOf(signed: ModelSpec): WrittenSpec {
  const usual = Object.entries(LEARNING_DEFAULTS).flatMap(([name, value]) =>
    deepEqual(value, signed.learning[name as keyof typeof LEARNING_DEFAULTS]) ? `learning.${name}` : [],
  );
  // Rules ask for these beside a schema, and the architecture cannot change.
  const settings = Object.keys(meaningOf(signed)).filter((path) => !/^(architecture|data\.(?!split))/.test(path));
  const bare = without(signed, [...usual, ...settings, SPLIT_SIZES, ...EXPLICIT_PATHS]);
  const isEmpty = Object.keys(bare.learning.optimizer).length === 0;
  return isEmpty ? without(bare, ['learning.optimizer']) : bare;
}

/**
 * A spec and annotations for which `specOf` gives `signed` again, apart from `serving`, which no digest covers. It has a value wherever
 * today's default would mean something else, such as `data.split.testRows: 360`.
 * @param written what is known to be written. Default: as little as possible
 */
export function writtenFormOf(signed: ModelSpec, written: WrittenSpec = bareSpecOf(signed)): WrittenModel {
  const wanted = Object.entries(meaningOf(signed));
  const keep = (spec: WrittenSpec, [path, value]: readonly [string, unknown]): WrittenSpec =>
    deepEqual(meaningOf(completeSpec(spec))[path], value) ? spec : (withValue(spec, path, value) as WrittenSpec);
  // A value that is written for a later setting can change the default of an earlier one.
  const spec = [...wanted, ...wanted].reduce(keep, written);
  return { metadata: { annotations: { [ANNOTATIONS.signedAs]: spellingOf(completeSpec(spec), signed) } }, spec };
}

/** A Model with the spec of a written form, and with its annotations beside those that it has. */
export const withForm = <M extends WrittenModel>(model: M, { metadata, spec }: WrittenModel): M => ({
  ...model,
  metadata: { ...model.metadata, annotations: { ...model.metadata.annotations, ...metadata.annotations } },
  spec,
});
