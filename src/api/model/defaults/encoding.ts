/**
 * How a complete spec says that a setting is left open. Digests and signatures cover these values, so they are a stored format and
 * never change. Only this folder reads them. See ADR 42.
 */
import { z } from 'zod';

/** In a complete spec, each of these stands for the default of the kind of Model, unless the list `explicit` beside it names the field. */
export const PLACEHOLDERS = {
  learningRate: '0.3',
  batchSize: 32,
  localSteps: 10,
  everyAge: 500,
  testRows: 360,
  merge: 'ageWeighted',
  fanout: 1,
  patience: 5000,
  bits: 8,
} as const;
export type Placeheld = keyof typeof PLACEHOLDERS;

/** The path of each setting that has a placeholder. */
export const SETTING_PATHS: Readonly<Record<Placeheld, string>> = {
  testRows: 'data.split.testRows',
  learningRate: 'learning.optimizer.learningRate',
  batchSize: 'learning.batchSize',
  localSteps: 'learning.localSteps',
  merge: 'learning.merge',
  fanout: 'learning.fanout',
  patience: 'learning.earlyStopping.patience',
  everyAge: 'versions.everyAge',
  bits: 'learning.compression.bits',
};

export const explicitPathOf = (path: string): string => path.replace(/\w+$/, 'explicit');
export const EXPLICIT_PATHS: readonly string[] = [...new Set(Object.values(SETTING_PATHS).map(explicitPathOf))];

/** As a whole, this stands for the default optimizer of the kind of Model. */
export const DEFAULT_OPTIMIZER = { name: 'sgd', learningRate: '0.05', momentum: '0.9' } as const;

/** The schema of `explicit`, beside the fields that it can name. */
export const explicit = <const Name extends Placeheld>(...names: [Name, ...Name[]]) =>
  z.array(z.enum(names)).max(names.length).optional();

/** The value of a field of a complete spec; undefined if it is left open. */
export function chosen<Name extends Placeheld, Parent extends Readonly<Record<Name, unknown>>>(
  parent: (Parent & { readonly explicit?: readonly string[] | undefined }) | undefined,
  name: Name,
): Parent[Name] | undefined {
  const value: Parent[Name] | undefined = parent?.[name];
  return Object.is(value, PLACEHOLDERS[name]) && !parent?.explicit?.includes(name) ? undefined : value;
}
