import { hasCommonRounds, isPlateau, type ModelSpec } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import type { Manifest } from '../../../network/chunks/index.ts';
import type { ValidatorContext } from '../../context/context.ts';
import type { StoredVersions } from '../../replicas/stored-versions.ts';
import type { TrainingGate } from '../../training-gate.ts';
import type { Tasks } from '../model-tasks.ts';
import type { TrainingRun } from '../run/training-run.ts';

export function earlyStopping(
  { charter, topology }: Pick<ValidatorContext, 'charter' | 'topology'>,
  tasks: Tasks,
  stored: StoredVersions,
): TrainingGate & { readonly isAtPlateau: (uid: string) => boolean } {
  const isAtPlateau = (uid: string): boolean => {
    const task = tasks.get(uid);
    // Common rounds find their plateau themselves.
    if (task === undefined || hasCommonRounds(task.model.spec) || stored.needsNewVersion(uid)) return false;
    const isJoint = charter()?.joint !== undefined;
    return showsPlateau(
      task.model.spec,
      task.run,
      stored.newest(uid)?.manifest,
      stored.best(uid),
      isJoint,
      task.rowsAge,
    );
  };
  const isDone = (uid: string): boolean =>
    tasks.get(uid)?.model.spec.learning.earlyStopping !== undefined && isAtPlateau(uid);
  // Owners can reach their plateau at different times. The versions that show it to the others need our updates too.
  return { isAtPlateau, isDone, state: (uid) => (isDone(uid) && !topology().isAwaited(uid) ? 'paused' : 'train') };
}

/**
 * Whether the newest certified version is `patience` updates past the best weights. Only certified facts count,
 * so all validators stop together. After a change of spec or data, training goes on at least until the next version.
 * @param chosen the best version, where manifests do not name it
 * @param isJoint whether other owners propose versions. Nobody can check the updates that they claim for the best one, so its height counts
 * @param newRowsAge when a validator last got new own data, which no manifest shows
 */
export function showsPlateau(
  spec: ModelSpec,
  run: TrainingRun | undefined,
  newest: Manifest | undefined,
  chosen?: { readonly updates: number; readonly age: number },
  isJoint = false,
  newRowsAge = 0,
): boolean {
  if (newest?.v !== 2 || !deepEqual(newest.sha256, run?.sha256)) return false;
  const best = newest.validationLoss === undefined ? (newest.best ?? chosen) : newest;
  return best !== undefined && isPlateau(spec, newest.age, isJoint ? { updates: best.age } : best, newRowsAge);
}
