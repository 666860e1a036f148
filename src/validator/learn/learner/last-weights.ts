import type { Logger } from 'pino';
import { describeModel, type Learner } from '../../../ml/learning/index.ts';
import type { LastWeights } from '../../../ml/serving/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';

/** The weights of a learner that is about to be closed; undefined if it cannot give them. */
export async function lastWeightsOf(
  { spec }: TrainingModel,
  learner: Learner,
  log: Logger,
): Promise<LastWeights | undefined> {
  if (learner.input === undefined) return undefined;
  try {
    const { age, tensors } = await learner.snapshot();
    return { age, tensors, description: describeModel(spec, learner.input) };
  } catch (error) {
    log.debug({ err: error }, 'could not keep the weights for requests during the restart');
    return undefined;
  }
}
