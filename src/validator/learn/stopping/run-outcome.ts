/** Reads from the certified versions how far a run has come. Nothing else records that it has ended. See ADR 130. */
import { isJudgedLocally, servingPolicyOf } from '../../../api/index.ts';
import type { StoredVersions } from '../../replicas/stored-versions.ts';
import { endsByVersions } from '../../training-gate.ts';
import type { CertifiedVersions } from '../certified-versions.ts';
import type { ModelTask } from '../model-task.ts';
import { isComparable } from '../run/training-run.ts';
import type { Outcome } from './target-verdict.ts';

/** Whether a new learner must wait for the manifest of the newest version, which may show that the run has ended. */
export function awaitsNewest({ model, isResuming }: ModelTask, stored: StoredVersions): boolean {
  if (!isResuming || !endsByVersions(model.spec)) return false;
  const [certified] = stored.certified(model.uid);
  if (certified === undefined || stored.isLost(certified.cid)) return false;
  return certified.age > (stored.newest(model.uid)?.manifest.age ?? 0);
}

/** A pin or a gate can make another version answer. No training improves that one, so the version that would replace it counts. */
export function outcomeOf(task: ModelTask | undefined, { stored, reports }: CertifiedVersions): Outcome {
  if (task?.run === undefined || awaitsNewest(task, stored)) return { is: 'unmeasured' };
  const { uid, spec } = task.model;
  const newest = stored.newest(uid);
  if (newest === undefined || stored.needsNewVersion(uid)) return { is: 'none' };
  if (newest.manifest.v === 1) return { is: 'undescribed' };
  if (!isComparable(newest.manifest, task.run) || task.runs?.hasGivenUp(newest.manifest)) return { is: 'none' };
  if (servingPolicyOf(spec).kind === 'latest') return reports.outcomeOf(newest.cid, task.run);
  const served = isJudgedLocally(spec) ? stored.best(uid) : stored.candidate(uid);
  return served === undefined ? { is: 'unmeasured' } : reports.outcomeOf(served.cid, task.run);
}
