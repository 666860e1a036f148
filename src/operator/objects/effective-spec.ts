import {
  ANNOTATIONS,
  agreedUidOf,
  DEFAULT_CODE_TIMEOUT_SECONDS,
  type ModelSpec,
  specOf,
  stalePromotionOf,
  type WrittenModel,
  type WrittenSpec,
  withForm,
  withVersionCids,
} from '../../api/index.ts';
import { mergePatchOf } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import { migrated } from '../migrate/stored-model.ts';

/** Many planners ask for each object of the cache, and these never change. */
const computed = new WeakMap<Model, ModelSpec>();

/** The complete spec that validators get, with CIDs in place of the numbers of stored versions. */
export function effectiveSpec(model: Model): ModelSpec {
  const known = computed.get(model);
  if (known !== undefined) return known;
  const { suspend: _, ...complete } = withVersionCids(
    withoutStalePromotion(specOf(migrated(model)), model),
    model.status,
  );
  const spec = isSuspended(model) ? { ...complete, suspend: true } : complete;
  computed.set(model, spec);
  return spec;
}

function withoutStalePromotion(spec: ModelSpec, model: Model): ModelSpec {
  if (spec.serving?.gate === undefined || stalePromotionOf(model) === undefined) return spec;
  const { promoted: _, ...gate } = spec.serving.gate;
  return { ...spec, serving: { ...spec.serving, gate } };
}

/** The merge patch that gives a Model the spec and the annotations of a written form; undefined if it has them. */
export function formPatchOf(model: Model, form: WrittenModel): object | undefined {
  const partOf = ({ metadata, spec }: WrittenModel) => ({ metadata: { annotations: metadata.annotations }, spec });
  return mergePatchOf(partOf(model), partOf(withForm(model, form))) as object | undefined;
}

/** How long the code may take from one update to the next, in ms: a round, and evaluations before and after it. 0 without code. */
export const longestRoundMs = ({ code }: WrittenSpec): number =>
  code === undefined ? 0 : 3 * 1000 * (code.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS);

/** Whether a Model stands for that of an agreement or a job. */
const isSigned = (model: Model): boolean =>
  agreedUidOf(model) !== undefined || model.metadata.annotations?.[ANNOTATIONS.job] !== undefined;

/** Whether `spec.suspend` is set and followed. Other owners and buyers count on the training of their Models. */
export const isSuspended = (model: Model): boolean => model.spec.suspend === true && !isSigned(model);
