/** Conditions for a spec that names a version which is not stored, or does not answer yet. Pure. */
import { findCondition, findVersion, isVersionNumber, REASONS } from '../../api/index.ts';
import { type DesiredCondition, falseCondition, unknownCondition } from '../reconcile/conditions.ts';
import type { Findings } from './findings.ts';
import { unpinCommand } from './lost-conditions.ts';
import { listedIn } from './version-details.ts';

/** Time that validators get to find a pinned version among their own and those of their neighbours, and to load it. */
const FIND_VERSION_MS = 30_000;

/** Whether the spec pins a version that a validator has. */
export function isPinStored({ policy, reports, versions, served }: Findings): boolean {
  if (policy.kind !== 'pinned') return false;
  const { cid } = policy;
  // Validators cannot look for a number. It gets its CID from the list of versions, once that is written.
  if (isVersionNumber(cid)) return findVersion(served, cid) !== undefined;
  return (
    cid === versions.version?.cid || reports.some(({ report }) => report.pinned?.cid === cid || listedIn(report, cid))
  );
}

/** Condition Serving while the pinned version does not answer: Unknown at first, then False. */
export function unservedPin(found: Findings): DesiredCondition | undefined {
  const { model, policy, reports, served, now } = found;
  if (policy.kind !== 'pinned' || reports.length === 0) return undefined;
  const isStored = isPinStored(found);
  if (isStored && served.servedVersion?.cid === policy.cid) return undefined;
  const name = model.spec.serving?.version ?? policy.cid;
  const before = findCondition(model, 'Serving');
  const isCurrent = before !== undefined && before.observedGeneration === model.metadata.generation;
  const isLooking = before?.status === 'Unknown' && before.reason === REASONS.InProgress;
  const isOver = isCurrent && isLooking && now - Date.parse(before.lastTransitionTime) >= FIND_VERSION_MS;
  const hasFailed = isOver || (isCurrent && before.reason === (isStored ? REASONS.Pending : REASONS.VersionNotFound));
  if (isStored) {
    const message = `Validators have not loaded version ${name} yet, which serving.version pins.`;
    return hasFailed
      ? falseCondition('Serving', REASONS.Pending, `${message} See the logs of their pods.`)
      : unknownCondition('Serving', REASONS.InProgress, message);
  }
  if (findVersion(served, name) !== undefined && findVersion(served, policy.cid) === undefined)
    return falseCondition(
      'Serving',
      REASONS.VersionNotFound,
      `The version that serving.version pins is lost. The present version ${name} has other weights. Remove the pin: ${unpinCommand(model)}`,
    );
  if (!hasFailed && !isVersionNumber(policy.cid))
    return unknownCondition('Serving', REASONS.InProgress, `Validators are looking for version ${name}.`);
  const cause =
    model.spec.architecture.from === undefined
      ? 'Only the last versions.keep versions, the best one and those of versions.history are kept, and none of an earlier Model with this name.'
      : 'If this Model was restored, the pin belongs to the Model before the restore: the restored weights have a new CID. If the restored Model has lost its volumes, restore it again for exactly those weights.';
  return falseCondition(
    'Serving',
    REASONS.VersionNotFound,
    `No validator has ${name} as a certified version of this model. ${cause} Set serving.version to best${orStored(found, name, 'to')}. For best: ${unpinCommand(model)}`,
  );
}

/** Condition Learning while `learning.resumeFrom` names no stored version. */
export function unknownResumeFrom(found: Findings): DesiredCondition | undefined {
  const name = found.model.spec.learning.resumeFrom;
  if (name === undefined || found.reports.length === 0 || findVersion(found.served, name) !== undefined)
    return undefined;
  return falseCondition(
    'Learning',
    REASONS.VersionNotFound,
    `learning.resumeFrom is ${name}, but no validator has this version of the model. Remove it${orStored(found, name, 'set it to')}.`,
  );
}

/** The end of an advice, such as `, or to a stored version: "900", "700"`. The spec takes numbers in quotes. */
function orStored({ served }: Findings, missing: string, verb: string): string {
  const others = (served.versions ?? []).filter((version) => version !== findVersion(served, missing));
  return others.length === 0 ? '' : `, or ${verb} a stored version: ${others.map(({ age }) => `"${age}"`).join(', ')}`;
}
