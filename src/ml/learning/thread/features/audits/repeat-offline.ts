import type { Opening } from '../../../../../network/audit/index.ts';
import { DataError } from '../../../../data/index.ts';
import { OTHER_TERMS } from '../../../audit/terms.ts';
import type { Repeated } from '../../../audit/types.ts';
import { describesPrivateRows } from '../../../spec.ts';
import type { LearnerInit } from '../../../types.ts';
import { createThreadLearner } from '../../learner.ts';

/** The model and its files, as a validator has them. */
export type OfflineModel = Pick<LearnerInit, 'model' | 'data' | 'base' | 'start' | 'split' | 'scratch' | 'onProgress'>;

/**
 * Repeats a claimed update without a validator, in a worker of its own. The caller checks the signature and the proof.
 * @throws DataError, ModelError, PretrainedError if the model cannot be built from these files
 */
export async function repeatOffline(model: OfflineModel, opening: Opening): Promise<Repeated> {
  const repeated = await repeatWith(model, opening);
  if (!('why' in repeated) || repeated.why !== OTHER_TERMS.rows || !describesPrivateRows(model.model.spec))
    return repeated;
  // Evidence from release 0.6.0 is about rows with all their values.
  return repeatWith({ ...model, isPublic: true }, opening);
}

async function repeatWith(
  model: OfflineModel & Pick<LearnerInit, 'isPublic'>,
  { signed, claim, state }: Opening,
): Promise<Repeated> {
  const { validator, run, terms } = signed.commitment;
  const learner = createThreadLearner({
    ...model,
    split: model.split ?? 'position',
    partition: { index: 0, of: 1 },
    audit: { validator, run },
    log: () => undefined,
  });
  try {
    await learner.ready();
    // The size of the fleet is not known here, so the claim is believed. `repeat` reports a part that does not exist.
    await learner.repartition(claim.partition).catch((error: unknown) => {
      if (!(error instanceof DataError || error instanceof RangeError)) throw error;
    });
    return await learner.repeat({ validator, run, terms, claim, state });
  } finally {
    await learner.close();
  }
}
