/** After a loss of versions, new weights take an age above the lost ones, since no lower height may be voted on again. See ADR 99. */
import type { Logger } from 'pino';
import type { ModelSpec } from '../../../api/index.ts';
import type { Learner } from '../../../ml/learning/index.ts';
import type { Origin } from './start-learner.ts';

/** A higher age became known while the learner was running. It must be started again, since its age cannot change between two steps. */
export class AgeOutdatedError extends Error {
  override readonly name = 'AgeOutdatedError';
}

/** The age that weights of this age are to take; undefined if they keep theirs. A warm-up goes by the age, so it is finished first. */
export const ageToSkipTo = ({ learning }: ModelSpec, age: number, startAge: number): number | undefined =>
  age < startAge && age >= (learning.optimizer.warmupSteps ?? 0) ? startAge : undefined;

/** Gives the weights of a learner that does not train yet another age, if there is one. */
export async function skipLostAges(
  learner: Pick<Learner, 'snapshot' | 'load'>,
  origin: Origin,
  age: number | undefined,
  log: Pick<Logger, 'info'>,
): Promise<Origin> {
  if (age === undefined) return origin;
  await learner.load({ ...(await learner.snapshot()), age });
  log.info({ age }, 'the versions are lost; counting updates from an age above theirs');
  return { ...origin, age };
}
