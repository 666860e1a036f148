import {
  ANNOTATIONS,
  agreedUidOf,
  completeSpec,
  DEFAULT_CODE_TIMEOUT_SECONDS,
  type ModelSpec,
  type SpecOrigin,
  stalePromotionOf,
  withVersionCids,
} from '../../api/index.ts';
import type { Model } from '../kinds.ts';

/** What `serving.version` can mean if it is not set. */
export type DefaultVersion = 'best' | 'latest';

const parse = (text: string | undefined): DefaultVersion | undefined =>
  text === 'best' || text === 'latest' ? text : undefined;

/**
 * What an unset `serving.version` means: best, or latest for a Model whose first status is from release 0.2.0 or earlier. Every status
 * records the result, so writing one never changes it.
 * @param remembered the copy on the Model's Service. It outlasts a rollback to an operator that removes `status.serving`
 */
export function defaultVersionOf({ status }: Model, remembered?: string): DefaultVersion {
  if (status === undefined) return 'best';
  return parse(status.serving?.defaultVersion) ?? parse(remembered) ?? 'latest';
}

/**
 * The complete spec that validators get, with CIDs in place of the numbers of stored versions. There, no `serving.version` means latest,
 * so an upgrade does not change the specs of older Models.
 */
export function effectiveSpec(model: Model, defaultVersion: DefaultVersion = defaultVersionOf(model)): ModelSpec {
  const { suspend: _, ...complete } = withVersionCids(
    completeSpec(withoutStalePromotion(model), originOf(model)),
    model.status,
  );
  const spec = withTokenization(isSuspended(model) ? { ...complete, suspend: true } : complete, model);
  // Whoever sets a gate wants certified versions to answer.
  if (spec.serving?.version !== undefined || (defaultVersion === 'latest' && !spec.serving?.gate)) return spec;
  return { ...spec, serving: { ...spec.serving, version: 'best' } };
}

function withoutStalePromotion(model: Model): ModelSpec {
  const { spec } = model;
  if (spec.serving?.gate === undefined || stalePromotionOf(model) === undefined) return spec;
  const { promoted: _, ...gate } = spec.serving.gate;
  return { ...spec, serving: { ...spec.serving, gate } };
}

/** Whether the operator chooses `data.tokenization`. All owners of a signed Model need the same, and a restored adapter keeps its own. */
export const getsTokenization = (model: Model): boolean =>
  model.spec.task === 'generation' &&
  model.spec.data !== undefined &&
  model.spec.architecture.from === undefined &&
  !isSigned(model);

function withTokenization(spec: ModelSpec, model: Model): ModelSpec {
  const tokenization = getsTokenization(model) ? model.status?.pretrained?.tokenization : undefined;
  return tokenization === undefined || spec.data === undefined
    ? spec
    : { ...spec, data: { tokenization, ...spec.data } };
}

/** Validators cannot run a model that only a team's own code knows. It has no Service and no condition Serving. */
export const isServed = (spec: ModelSpec): boolean => spec.code === undefined;

/** How long the code may take from one update to the next, in ms: a round, and evaluations before and after it. 0 without code. */
export const longestRoundMs = ({ code }: ModelSpec): number =>
  code === undefined ? 0 : 3 * 1000 * (code.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS);

/** Whether a Model stands for that of an agreement or a job. */
const isSigned = (model: Model): boolean =>
  agreedUidOf(model) !== undefined || model.metadata.annotations?.[ANNOTATIONS.job] !== undefined;

/** Whether `spec.suspend` is set and followed. Other owners and buyers count on the training of their Models. */
export const isSuspended = (model: Model): boolean => model.spec.suspend === true && !isSigned(model);

/** The spec of an agreement or a job means the same to all owners, whatever it was before. */
export function originOf(model: Model): SpecOrigin {
  return isSigned(model) ? {} : { defaulted: model.status?.defaulted };
}
