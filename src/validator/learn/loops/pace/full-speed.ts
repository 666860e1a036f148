/** Decides whether a model with `learning.pace: adaptive` is trained without waits. Pure. */
import { everyAgeOf, type Metrics, type ModelSpec, meets } from '../../../../api/index.ts';
import type { ModelReport } from '../../../../network/overlay/index.ts';

/** Training goes on during a vote, but not up to the next height: validators could open different ones, and split their votes. */
const MAX_HEIGHTS_AHEAD = 1.5;
/** Training could be over before a missing validator has added its rows. But in a large fleet, some are always missing. */
const MAX_MISSING_SHARE = 0.1;

export interface TrainingFacts {
  readonly age: number;
  /** 0 before the first version. */
  readonly certifiedAge: number;
  /** Those of the best version, or else of the local model. */
  readonly metrics: Metrics | undefined;
  readonly isAtPlateau: boolean;
  /** What each other trainer has lately reported of the model. */
  readonly peers: readonly (Pick<ModelReport, 'age' | 'loading' | 'problem'> | undefined)[];
}

export function isFullSpeed(spec: ModelSpec, facts: TrainingFacts): boolean {
  const { age, certifiedAge, peers } = facts;
  const missing = peers.filter((peer) => !peer?.age || (peer.loading ?? peer.problem) !== undefined);
  return (
    age < certifiedAge + MAX_HEIGHTS_AHEAD * everyAgeOf(spec) &&
    missing.length <= MAX_MISSING_SHARE * (peers.length + 1) &&
    // Early stopping ends the training itself.
    (spec.learning.earlyStopping !== undefined || !isTrained(spec, facts))
  );
}

function isTrained(
  { learning: { target } }: ModelSpec,
  { certifiedAge, metrics, isAtPlateau }: TrainingFacts,
): boolean {
  const isAtTarget = target !== undefined && meets(target, metrics?.[target.metric]);
  return isAtPlateau || (isAtTarget && certifiedAge > 0);
}
