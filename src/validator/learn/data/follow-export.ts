import type { Logger } from 'pino';
import type { TrainingSpec } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { ModelError } from '../../../ml/data/index.ts';
import {
  checkTensors,
  convertWeights,
  describeModel,
  descriptionOf,
  type Learner,
  needsConversion,
  type Snapshot,
} from '../../../ml/learning/index.ts';
import type { Manifest } from '../../../network/chunks/index.ts';

/**
 * Keeps what a learner's weights have learned, if the data now have another order or scaling than those of the version that they are from.
 * The loss on the reference set decides between the conversions, and whether to use one: a checkpoint may be converted already, and
 * another mean can come from other rows or from another unit.
 * @param certified the weights of the newest version. They are used if the number of inputs or classes has changed, since no checkpoint fits then
 * @returns whether converted weights were loaded
 */
export async function followExport(
  learner: Pick<Learner, 'input' | 'snapshot' | 'score' | 'load'>,
  spec: TrainingSpec,
  version: Manifest | undefined,
  log: Pick<Logger, 'info' | 'warn'>,
  certified?: Snapshot,
): Promise<boolean> {
  let isConverted = false;
  try {
    const from = version && learner.input && descriptionOf(version);
    const to = learner.input && describeModel(spec, learner.input);
    if (from === undefined || to === undefined || !needsConversion(from, to)) return false;
    const { age, tensors: own } = await learner.snapshot();
    const [before, now] = [from, to].map(({ encoding, columns, classes }) => [encoding?.length ?? columns, classes]);
    const tensors = deepEqual(before, now) ? own : certified?.tensors;
    if (tensors === undefined) return false;
    if (tensors !== own) checkTensors(from, tensors);
    let { loss } = await learner.score();
    for (const isRescaled of [false, true]) {
      // A learner takes over the memory of the weights that it is given.
      const converted = () => ({ age, tensors: convertWeights(tensors, from, to, isRescaled) });
      const after = (await learner.score(converted())).loss;
      if (!(after < loss)) continue;
      await learner.load(converted());
      log.info(
        { before: loss, after },
        `converted the weights to the ${isRescaled ? 'scaling' : 'order'} of the new data`,
      );
      loss = after;
      isConverted = true;
    }
  } catch (error) {
    if (!(error instanceof ModelError || error instanceof MalformedError)) throw error;
    log.warn({ why: error.message }, 'the weights cannot be converted for the new data, and are trained as they are');
  }
  return isConverted;
}
