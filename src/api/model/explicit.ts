/** Fields whose default depends on the kind of model, and how a complete spec says that their value was chosen. See ADR 42. */
import { z } from 'zod';

/** The defaults for small classifiers. In a complete spec, they stand for the default of any kind of model. */
export const GENERAL_DEFAULTS = {
  learningRate: '0.3',
  batchSize: 32,
  localSteps: 10,
  everyAge: 500,
  testRows: 360,
  merge: 'ageWeighted',
  fanout: 1,
  patience: 5000,
} as const;
export type DependentField = keyof typeof GENERAL_DEFAULTS;

/** The schema of `explicit`, beside the fields that it can name. */
export const explicit = <const Name extends DependentField>(...names: [Name, ...Name[]]) =>
  z
    .array(z.enum(names))
    .max(names.length)
    .optional()
    .describe(
      'Fields whose value is a choice, although it equals a default. Only needed for those in status.defaulted.',
    );

/** The value of a field of a complete spec; undefined if the default for the kind of model applies. */
export function chosen<Name extends DependentField, Parent extends Readonly<Record<Name, unknown>>>(
  parent: Parent & { readonly explicit?: readonly string[] | undefined },
  name: Name,
): Parent[Name] | undefined {
  const value: Parent[Name] = parent[name];
  return Object.is(value, GENERAL_DEFAULTS[name]) && !parent.explicit?.includes(name) ? undefined : value;
}
