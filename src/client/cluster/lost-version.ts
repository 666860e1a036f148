/** Tells users that a version is lost, where asking validators would only bring the advice to try again. Pure. */
import { findCondition, type Model, REASONS } from '../../api/index.ts';
import { failed } from '../errors.ts';

/** Whether no version of the Model is left, or chunks of one with a role are lost. */
export const hasLostVersion = (model: Model): boolean =>
  findCondition(model, 'Replicated')?.reason === REASONS.VersionLost;

/** Whether no version is left, or the one that is to answer is lost. Asking validators about it is then of no use. */
export const isAnswerLost = (model: Model): boolean =>
  findCondition(model, 'Serving')?.reason === REASONS.VersionLost ||
  (model.status?.version === undefined && hasLostVersion(model));

/**
 * Fails with the advice of a condition, if that says that the version is lost.
 * @param type `Serving` for requests, `Replicated` for downloads
 * @throws CommandError
 */
export function checkNotLost(model: Model, type: 'Serving' | 'Replicated'): void {
  const condition = findCondition(model, type);
  const isCurrent = (condition?.observedGeneration ?? 0) >= (model.metadata.generation ?? 0);
  if (condition?.reason === REASONS.VersionLost && isCurrent)
    throw failed(`The version of model ${model.metadata.name} is lost.`, condition.message);
}
