/** Which values of a Model's spec were chosen, and what its status says about them. Pure. See ADR 42. */

import {
  agreedUidOf,
  defaultedFields,
  fieldAt,
  hasOwnDefaults,
  type ModelStatus,
  maxShareWarnings,
  specWarnings,
  unknownFields,
} from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { originOf } from '../objects/effective-spec.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** Also an empty record is kept: it says that later values are choices. */
export const defaultedStatus = (model: Model): Pick<ModelStatus, 'defaulted'> =>
  hasOwnDefaults(model.spec) ? { defaulted: defaultedFields(model.spec, originOf(model)) } : {};

/** Settings that are valid, but probably not what the user meant. */
export const modelWarnings = (model: Model): readonly string[] => [
  ...unknownFields(model.spec)
    .slice(0, 1)
    .map((path) => `${path} is unknown to the operator: upgrade it to the release of the CRDs.`),
  ...overruledValues(model),
  ...specWarnings(model.spec, originOf(model)),
  ...(agreedUidOf(model) === undefined ? maxShareWarnings(model.spec, undefined) : []),
];

/** To write a value that is already filled in changes nothing in the spec. Only kubectl's copy of the manifest shows it. */
function overruledValues(model: Model): readonly string[] {
  return Object.entries(defaultedFields(model.spec, originOf(model)))
    .filter(([path, value]) => String(fieldAt(lastApplied(model), `spec.${path}`)) === value)
    .map(([path, value]) => {
      const at = path.lastIndexOf('.');
      return (
        `${path} is ${value}, which was stored as a default, so the default for this kind of model applies. ` +
        `To use ${value}, add ${path.slice(at + 1)} to the list ${path.slice(0, at)}.explicit. Otherwise remove the field.`
      );
    });
}

function lastApplied({ metadata }: Model): unknown {
  try {
    return JSON.parse(metadata.annotations?.[LAST_APPLIED] ?? '{}');
  } catch {
    return undefined; // An annotation can be any text.
  }
}
