/** What the status of a Model says about its spec. Pure. */
import {
  agreedUidOf,
  isTrained,
  type ModelStatus,
  maxShareWarnings,
  shownDefaults,
  specWarnings,
  unknownFields,
} from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';

export const defaultsStatus = (model: Model): Pick<ModelStatus, 'defaults'> =>
  isTrained(model.spec) ? { defaults: shownDefaults(model.spec, effectiveSpec(model)) } : {};

/** Settings that are valid, but probably not what the user meant. */
export const modelWarnings = (model: Model): readonly string[] => [
  ...unknownFields(model.spec)
    .slice(0, 1)
    .map((path) => `${path} is unknown to the operator: upgrade it to the release of the CRDs.`),
  ...specWarnings(model.spec, effectiveSpec(model)),
  ...(agreedUidOf(model) === undefined ? maxShareWarnings(model.spec, undefined) : []),
];
