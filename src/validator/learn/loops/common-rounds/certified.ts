/** How the results of common rounds become versions. Pure. */
import { deepEqual } from '../../../../lib/base/index.ts';
import type { Manifest } from '../../../../network/chunks/index.ts';
import { isComparable, type TrainingRun } from '../../run/training-run.ts';
import { originSchema } from './agreement/notes.ts';
import { digest, type Measured, type State } from './rules/state.ts';

/** The field `commonRound` of a manifest: a decision, and the group that has made it. Stored manifests may have only the id of that. */
const claimSchema = originSchema.partial({ run: true, circle: true }).extend({ group: digest });
export type Claim = ReturnType<typeof claimSchema.parse>;

const claims = new WeakMap<Manifest, Claim | undefined>();

export function claimOf(manifest: Manifest): Claim | undefined {
  if (manifest.v === 2 && !claims.has(manifest)) claims.set(manifest, claimSchema.safeParse(manifest.commonRound).data);
  return claims.get(manifest);
}

/** A version has the best weights of its state, or else the due ones and a link to the best. */
export function weightsOf(manifest: Manifest): Measured | undefined {
  const { best, due } = claimOf(manifest)?.state ?? {};
  return manifest.v === 2 && manifest.validationLoss !== undefined ? best : due;
}

/** What a version says of the rounds. */
export interface Certified extends Claim {
  readonly weights: Measured;
  /** False if only the losses can be compared, as after a change of the learning rate. */
  readonly isSameRun: boolean;
}

/** Undefined for a version of other data, code or tensors. */
export function certifiedOf(manifest: Manifest | undefined, run: TrainingRun): Certified | undefined {
  if (manifest?.v !== 2 || !isComparable(manifest, run)) return undefined;
  const claim = claimOf(manifest);
  const weights = weightsOf(manifest);
  return claim && weights && { ...claim, weights, isSameRun: deepEqual(manifest.sha256, run.sha256) };
}

/** Whether the versions have all that a run which has ended with this state must leave: its best weights, and its last. */
export const isComplete = ({ best, due, summed }: State, newest: Certified | undefined): boolean =>
  newest?.isSameRun === true &&
  newest.state.due?.age === due?.age &&
  newest.weights.digest === due?.digest &&
  newest.state.best?.digest === best?.digest &&
  deepEqual(newest.state.summed?.totals, summed?.totals);
