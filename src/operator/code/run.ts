/** Whether the run of a Model's code is over. Pure. */
import { findCondition, type ModelStatus, REASONS } from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { observedTrainingOf } from '../model/observed-training.ts';
import { counts, currentReports, type Reported } from '../model/world.ts';
import { digestOf } from '../reconcile/digest.ts';
import { roundsStatus } from './rounds.ts';

const runDigest = (model: Model): string => digestOf([observedTrainingOf(model).specDigest, model.spec.code]);

/** Validators need their pods to certify a version in place of a lost one. */
function hasResult(model: Model): boolean {
  const { version, lostVersion } = model.status ?? {};
  if (version === undefined || findCondition(model, 'Replicated')?.reason === REASONS.VersionLost) return false;
  return lostVersion === undefined || Date.parse(version.certifiedAt) > Date.parse(lostVersion.certifiedAt);
}

/** Whether the status records that the last version of the present spec is certified, and that version is not lost. */
export const isFinished = (model: Model): boolean =>
  model.status?.code?.finished === runDigest(model) && hasResult(model);

/** The next `status.code`. A run stays finished while validators restart or join, whatever they report. */
export function codeStatus(world: Reported): NonNullable<ModelStatus['code']> {
  const { model, learners } = world;
  const reports = currentReports(world).map(({ report }) => report);
  const ended = reports.filter(({ hasEnded }) => hasEnded).length;
  const haveAllEnded = ended > 0 && ended === learners.filter(counts).length;
  const isOver = isFinished(model) || (haveAllEnded && hasResult(model));
  return { ...roundsStatus(model, reports), ...(isOver && { finished: runDigest(model) }) };
}
