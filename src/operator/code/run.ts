/** Whether the run of a Model's code is over. Pure. */
import { findCondition, type ModelStatus, REASONS } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { Model } from '../kinds.ts';
import { observedTrainingOf } from '../model/observed-training.ts';
import { counts, currentReports, type Reported } from '../model/world.ts';
import { digestOf } from '../reconcile/digest.ts';

const runDigest = (model: Model): string => digestOf([observedTrainingOf(model).specDigest, model.spec.code]);

/** Validators need their pods to certify a version in place of a lost one. */
const hasResult = (model: Model): boolean =>
  model.status?.version !== undefined && findCondition(model, 'Replicated')?.reason !== REASONS.VersionLost;

/** Whether the status records that the last version of the present spec is certified, and that version is not lost. */
export const isFinished = (model: Model): boolean =>
  model.status?.code?.finished === runDigest(model) && hasResult(model);

/** The next `status.code`. A run stays finished while validators restart or join, whatever they report. */
export function codeStatus(world: Reported): NonNullable<ModelStatus['code']> {
  const { model, learners } = world;
  const reports = currentReports(world).map(({ report }) => report);
  const ended = reports.filter(({ hasEnded }) => hasEnded).length;
  const haveAllEnded = ended > 0 && ended === learners.filter(counts).length;
  const isOver = (isFinished(model) && !hasFallenBack(model, reports)) || (haveAllEnded && hasResult(model));
  const reported = reports.flatMap(({ rounds }) => rounds ?? []);
  const rounds = reported.length > 0 ? Math.max(...reported) : (model.spec.code?.rounds ?? model.status?.code?.rounds);
  return defined({ rounds, finished: isOver ? runDigest(model) : undefined });
}

/** The last version is lost, and only an earlier one is left. A validator that has ended since then has made up for it. */
const hasFallenBack = ({ status }: Model, reports: readonly { readonly hasEnded?: true }[]): boolean =>
  status?.lostVersion !== undefined && reports.length > 0 && !reports.some(({ hasEnded }) => hasEnded);
