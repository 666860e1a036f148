/** Which Models fit into a charter. A charter is signed as a whole, so each is encoded, decoded and measured alone before. Pure. */

import { type ModelSpec, pinOf } from '../../api/index.ts';
import { roundTrip } from '../../lib/codec/index.ts';
import { type CharterModel, MAX_CHARTER_MODELS, MAX_MODEL_LABELS } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { awaitsVerdicts } from '../objects/waits.ts';

/** Space for the specs, labels and pins of all models in a charter. The whole charter has to fit into a ConfigMap. */
export const MAX_MODELS_BYTES = 512 * 1024;

/** What is left of a charter beside the users and the snapshots of weights. */
export const SHARED_BYTES = 704 * 1024;

/** A Model with its complete spec. */
export type Described = Pick<Model, 'metadata' | 'status'> & { readonly spec: ModelSpec };

export const describedOf = (model: Model): Described => ({ ...model, spec: effectiveSpec(model) });

/** The size of a spec, labels and pin in a charter; undefined if no charter with them could be signed and opened. */
export const describedBytesOf = (model: Described): number | undefined =>
  roundTrip([model.spec, labelsOf(model), pretrainedOf(model)])?.bytes;

/** The status of each Model depends on the sizes of all. A Model is a new object after each change. */
const measured = new WeakMap<Model, number | undefined>();

export function charterBytesOf(model: Model): number | undefined {
  if (!measured.has(model)) measured.set(model, describedBytesOf(describedOf(model)));
  return measured.get(model);
}

export interface RoomRule {
  /** Whether a Model gets only the room that the others leave. */
  comesLast?(model: Model): boolean;
}

/** The models that fit into a charter, oldest first. The others are left out, so that these still work. */
export function fittingModels(models: readonly Model[], rules: readonly RoomRule[] = []): readonly Model[] {
  const rankOf = (model: Model): string =>
    `${rules.some((rule) => rule.comesLast?.(model)) ? 1 : 0} ${model.metadata.creationTimestamp ?? ''} ${model.metadata.name}`;
  let left = MAX_MODELS_BYTES;
  return models
    .filter((model) => model.metadata.deletionTimestamp === undefined || awaitsVerdicts(model))
    .toSorted((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1))
    .filter((model) => {
      const bytes = charterBytesOf(model);
      if (bytes === undefined || bytes > left) return false;
      left -= bytes;
      return true;
    })
    .slice(0, MAX_CHARTER_MODELS);
}

export function pretrainedOf({ status }: Pick<Model, 'status'>): Pick<CharterModel, 'pin' | 'base'> {
  const [pin, base] = [pinOf(status?.pretrained), status?.pretrained?.base];
  return { ...(pin === undefined ? {} : { pin }), ...(base === undefined ? {} : { base }) };
}

/**
 * Labels of a model, by which others can search for it. If there are too many, the last ones in alphabetical order are left
 * out.
 */
export const labelsOf = ({ metadata }: Pick<Model, 'metadata'>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(metadata.labels ?? {})
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .slice(0, MAX_MODEL_LABELS),
  );
