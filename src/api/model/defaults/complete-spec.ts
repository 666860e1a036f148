/** Turns a Model's spec as it was written into the complete spec of charters, agreements and jobs. Pure. See ADR 42. */
import { ANNOTATIONS } from '../../names.ts';
import { fieldAt, withValue } from '../../rules.ts';
import { dataOf, isTrained } from '../data.ts';
import { LEARNING_DEFAULTS } from '../learning.ts';
import type { ModelSpec, WrittenModel, WrittenSpec } from '../model.ts';
import { type Place, withDefaults } from './defaults.ts';
import {
  DEFAULT_OPTIMIZER,
  EXPLICIT_PATHS,
  explicitPathOf,
  PLACEHOLDERS,
  type Placeheld,
  SETTING_PATHS,
} from './encoding.ts';
import { CODE_DEFAULTS, settingsOf } from './settings.ts';
import { withSpelling } from './spelling.ts';

/** What a written spec can switch off with `enabled: false`. A complete spec then lacks it. */
const SWITCHES = ['learning.earlyStopping', 'serving.gate'] as const;

export const without = <Spec extends Parameters<typeof withValue>[0]>(spec: Spec, paths: readonly string[]): Spec =>
  paths.reduce((rest, path) => withValue(rest, path, undefined) as Spec, spec);

/** A spec with all defaults. Fields that this release does not know stay. */
export function completeSpec(written: WrittenSpec, place?: Place): ModelSpec {
  const filled = SWITCHES.reduce(
    (spec, path) => without(spec, [fieldAt(spec, `${path}.enabled`) === false ? path : `${path}.enabled`]),
    withDefaults(without(written, EXPLICIT_PATHS), place),
  );
  return encoded(filled);
}

/**
 * Puts placeholders where a spec has no value, and lists the values that only look like one. Code gets its real values.
 * @param unchosen the paths of values that are placeholders already
 */
export function encoded(spec: WrittenSpec, unchosen: readonly string[] = []): ModelSpec {
  const withChoices = Object.entries(SETTING_PATHS).reduce((complete, [name, path]) => {
    const value = unchosen.includes(path) ? undefined : fieldAt(spec, path);
    if (value === undefined || !isTrained(spec) || fieldAt(settingsOf(complete), name) === value) return complete;
    const list = explicitPathOf(path);
    return withValue(complete, list, [fieldAt(complete, list) ?? [], name].flat()) as ModelSpec;
  }, withPlaceholders(spec));
  if (spec.code === undefined) return withChoices;
  const settings = settingsOf(withChoices);
  return (Object.keys(CODE_DEFAULTS) as readonly Placeheld[])
    .filter((name) => fieldAt(withChoices, SETTING_PATHS[name]) !== undefined)
    .reduce((complete, name) => withValue(complete, SETTING_PATHS[name], settings[name]) as ModelSpec, withChoices);
}

function withPlaceholders(spec: WrittenSpec): ModelSpec {
  const { learningRate, batchSize, localSteps, merge, fanout, patience, everyAge, testRows } = PLACEHOLDERS;
  const { optimizer = {}, compression, earlyStopping } = spec.learning;
  const data = dataOf(spec);
  const isOpen = Object.keys(optimizer).length === 0;
  return {
    ...spec,
    learning: {
      ...{ ...LEARNING_DEFAULTS, batchSize, localSteps, merge, fanout, ...spec.learning },
      compression: { ...LEARNING_DEFAULTS.compression, ...compression },
      optimizer: isOpen ? DEFAULT_OPTIMIZER : { name: DEFAULT_OPTIMIZER.name, learningRate, ...optimizer },
      ...(earlyStopping && { earlyStopping: { patience, ...earlyStopping } }),
    },
    versions: { everyAge, ...spec.versions },
    ...(data && { data: { ...data, split: { testRows, ...data.split } } }),
  } as ModelSpec;
}

/** The complete spec of a Model. Everything that asks what a Model does, and not what was written, reads this. */
export const specOf = ({ metadata, spec }: WrittenModel, place?: Place): ModelSpec =>
  withSpelling(completeSpec(spec, place), metadata.annotations?.[ANNOTATIONS.signedAs]);
