import { type Conditioned, findCondition, REASONS, type Reason } from '../../api/index.ts';
import { type DesiredCondition, unknownCondition } from './conditions.ts';

/**
 * The existing condition, for use while the reports that it depends on are missing.
 * @param otherwise message for a new object
 */
export function unchangedCondition(
  object: Conditioned,
  type: string,
  otherwise = 'The operator is waiting for the first reports.',
): DesiredCondition {
  const before = findCondition(object, type);
  if (before === undefined) return unknownCondition(type, REASONS.Pending, otherwise);
  return { type, status: before.status, reason: before.reason as Reason, message: before.message };
}

/** The reason in a report. It comes from a peer, so an unknown one is not copied into a condition. */
export const knownReason = (reason: string, otherwise: Reason): Reason =>
  Object.values(REASONS).find((one) => one === reason) ?? otherwise;
