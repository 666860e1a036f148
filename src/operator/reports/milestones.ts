import { isPlateau } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';

/**
 * Whether a report shows a step that commands wait for: the first figures, the first version, or the end of training.
 * These are rare, so the status follows them at once, and all other changes in batches. Pure.
 */
export function hasPassedMilestone(
  { spec }: Pick<CharterModel, 'spec'>,
  before: ModelReport | undefined,
  report: ModelReport | undefined,
): boolean {
  if (before === undefined || report === undefined) return false;
  const milestones: readonly ((one: ModelReport) => boolean)[] = [
    ({ loss }) => loss !== null,
    ({ certified }) => certified !== undefined,
    ({ hasEnded }) => hasEnded === true,
    ({ commonRounds }) => commonRounds?.final === true,
    ({ certified, best }) => certified !== undefined && best !== undefined && isPlateau(spec, certified.age, best),
  ];
  return milestones.some((isPassed) => isPassed(report) && !isPassed(before));
}
