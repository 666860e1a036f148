/** The defaults of a Model with `code`, whose age counts rounds. Pure. See ADR 42. */
import { chosen } from './explicit.ts';
import type { ModelSpec } from './model.ts';

/**
 * A round is far more work than a step of a built-in model, so versions come after few of them, and sending its result to several
 * validators costs little. With skewed labels, a round that leaves out half of them ends clearly behind FedAvg.
 */
export const CODE_DEFAULTS = {
  everyAge: 5,
  localSteps: 50,
  merge: 'pooled',
  fanout: 7,
  patience: 50,
} as const;

/** Puts these defaults in the place of the general ones in a complete spec. A spec without `code` stays as it is. */
export function withCodeDefaults(spec: ModelSpec): ModelSpec {
  if (spec.code === undefined) return spec;
  const { learning, versions } = spec;
  const { earlyStopping } = learning;
  return {
    ...spec,
    learning: {
      ...learning,
      localSteps: chosen(learning, 'localSteps') ?? CODE_DEFAULTS.localSteps,
      merge: chosen(learning, 'merge') ?? CODE_DEFAULTS.merge,
      fanout: chosen(learning, 'fanout') ?? CODE_DEFAULTS.fanout,
      ...(earlyStopping && {
        earlyStopping: { ...earlyStopping, patience: chosen(earlyStopping, 'patience') ?? CODE_DEFAULTS.patience },
      }),
    },
    versions: { ...versions, everyAge: chosen(versions, 'everyAge') ?? CODE_DEFAULTS.everyAge },
  };
}
