import { findCondition, isServed, isTrained, REASONS } from '../../api/index.ts';
import type { ModelShard } from '../kinds.ts';
import {
  type DesiredCondition,
  falseCondition,
  kstatusOf,
  trueCondition,
  unknownCondition,
} from '../reconcile/conditions.ts';
import { DELETION_WARNING } from '../reconcile/deletion-warning.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { withAwaitedVoters } from './awaited-voters.ts';
import { backupCondition } from './backup-condition.ts';
import { withAwaitedMembers, withEarlyEnd } from './common-rounds-status.ts';
import { convergedCondition } from './converged-condition.ts';
import { differingData } from './data-status.ts';
import { shardCountOf } from './division.ts';
import type { Findings } from './findings.ts';
import { heldOutCondition } from './held-out-status.ts';
import { learningCondition } from './learning-condition.ts';
import { awaitedOwnFiles, lostReplicas } from './lost-conditions.ts';
import { isPinStored, unknownResumeFrom } from './missing-version.ts';
import type { ModelPart } from './part.ts';
import { notStored, reportedProblem } from './pretrained-condition.ts';
import { cooperatingCondition } from './refusals-status.ts';
import { reportingVotes } from './reporting-votes.ts';
import { readyAsleep, readySuspended, stopped } from './rest-conditions.ts';
import { servingCondition, WRONG_SERVING } from './serving-condition.ts';
import { storedCondition } from './stored-condition.ts';
import { amongServing, isAnswered, isSwitching, stillLoading } from './working-condition.ts';
import { areAsleep, currentReports, isScaledToZero, type ModelWorld, recentReports } from './world.ts';

/** Every condition of a Model, Ready first. One that is undefined does not apply, and is removed from the status. */
export function modelConditions(
  found: Findings,
  refused: readonly Refusal[],
  parts: readonly ModelPart[],
): readonly DesiredCondition[] {
  const serving = parts.flatMap((part) => part.serving?.(found) ?? []).at(0) ?? servingCondition(found);
  const replicated = replicatedCondition(found);
  const failure = failureOf(found, refused, serving);
  if (!isTrained(found.model.spec)) {
    const ready = failure ?? storedCondition(found, replicated, serving);
    return [ready, replicated, serving, ...kstatusOf(ready)];
  }
  const ready = failure ?? notStored(found) ?? trainingCondition(found, serving, parts);
  return [
    ready,
    withEarlyEnd(withAwaitedMembers(withAwaitedVoters(learningCondition(found, parts), found), found), found),
    convergedCondition(found),
    replicated,
    isServed(found.model) ? serving : undefined,
    found.promoted,
    found.improving,
    ...parts.map((part) => part.condition?.(found)),
    ...kstatusOf(ready),
    heldOutCondition(found, found.reports),
    backupCondition(found),
    cooperatingCondition(found),
  ].filter((one) => one !== undefined);
}

/** Why a Model is not ready, whether it is trained or not. */
function failureOf(
  found: Findings,
  [refusal]: readonly Refusal[],
  serving: DesiredCondition,
): DesiredCondition | undefined {
  const { model } = found;
  if (model.metadata.deletionTimestamp !== undefined)
    return falseCondition('Ready', REASONS.Deleting, 'The Model is being deleted.');
  if (refusal !== undefined) return falseCondition('Ready', refusal.reason, refusal.message);
  if (WRONG_SERVING.has(serving.reason)) return { ...serving, type: 'Ready' };
  if (areAsleep(found)) return readyAsleep(found, serving);
  if (isScaledToZero(found)) return stopped('Ready', found);
  const suspended = readySuspended(found);
  if (suspended !== undefined) return suspended;
  const unknown = unknownResumeFrom(found);
  if (unknown !== undefined) return { ...unknown, type: 'Ready' };
  const lacksStage =
    model.spec.pipeline !== undefined &&
    [REASONS.StageUnavailable, REASONS.InsufficientMemory].some((one) => one === serving.reason);
  return reportedProblem(found) ?? (lacksStage ? { ...serving, type: 'Ready' } : undefined);
}

/** Condition Ready while requests fail. They do not with the last known API key, nor while a rollback is being loaded. */
function notServing(found: Findings, serving: DesiredCondition): DesiredCondition | undefined {
  const { status, reason, message } = serving;
  if (reason === REASONS.Asleep) return readyAsleep(found, serving);
  const isHarmless =
    reason === REASONS.ApiKeyUnreadable || (reason === REASONS.InProgress && isPinStored(amongServing(found)));
  return status === 'True' || (isHarmless && [isAnswered, isSwitching].some((is) => is(amongServing(found))))
    ? undefined
    : falseCondition('Ready', reason, message);
}

/** Condition Ready while a Model that enough validators report on cannot answer. */
function notAnswering(found: Findings, serving: DesiredCondition): DesiredCondition | undefined {
  // Validators load no data for code.
  if (found.model.spec.code !== undefined) return notServing(found, serving);
  return (
    (serving.reason === REASONS.VersionLost ? undefined : (awaitedOwnFiles(found) ?? stillLoading(found))) ??
    notServing(found, serving)
  );
}

function trainingCondition(found: Findings, serving: DesiredCondition, parts: readonly ModelPart[]): DesiredCondition {
  const { model, isWaiting } = found;
  const reports = currentReports(found);
  const differing = differingData(model, reports);
  if (differing !== undefined) return falseCondition('Ready', REASONS.DataChanged, differing);
  const { voters, neededVoters, total, reporting, isEnough, withoutMajority } = reportingVotes(
    found,
    recentReports(found),
  );
  const deleted = found.learners.filter(({ leaving }) => leaving).length;
  if (voters < neededVoters && voters + deleted >= neededVoters) {
    const message = `Too few validators stay to certify a version, with ${deleted} of ${voters + deleted} being deleted. A fleet replaces its own when they are gone. See murmur status.`;
    return falseCondition('Ready', REASONS.TooFewValidators, message);
  }
  if (voters < neededVoters) {
    return falseCondition(
      'Ready',
      REASONS.TooFewValidators,
      model.spec.learning.validatorSelector !== undefined
        ? `learning.validatorSelector matches ${voters} validators, but ${neededVoters} are needed to certify a version. Compare it with kubectl get vn --show-labels.`
        : `Network ${model.spec.network} has ${voters} validators, but ${neededVoters} are needed to certify a version. ` +
            `Create a ValidatorFleet with template.spec.network: ${model.spec.network}, or scale up the present one.`,
    );
  }
  if (reports.length > 0 && reportingVotes(found, reports).isEnough)
    return (
      parts.flatMap((part) => part.whyNotReady?.(found) ?? []).at(0) ??
      (isServed(model) ? notAnswering(found, serving) : undefined) ??
      trueCondition(
        'Ready',
        REASONS.Reconciled,
        `${reports.length} of ${voters} validators are reporting on this model.`,
      )
    );
  if (isWaiting) return unchangedCondition(model, 'Ready');
  const isHeard = recentReports(found).length > 0;
  if (!found.listening || (isHeard && isEnough))
    return falseCondition(
      'Ready',
      REASONS.InProgress,
      `${reports.length} of ${voters} validators have loaded the current spec.`,
    );
  if (!isHeard) {
    return falseCondition(
      'Ready',
      REASONS.NoReports,
      `None of the ${voters} validators in network ${model.spec.network} is reporting on this model. See kubectl get vn.`,
    );
  }
  if (areMissingStarting(found)) {
    const message =
      'No version can be certified until more of the new or woken validators have started. See murmur status.';
    return falseCondition('Ready', REASONS.QuorumLost, message);
  }
  if (withoutMajority !== undefined) {
    return falseCondition(
      'Ready',
      REASONS.QuorumLost,
      `No version can be certified: the validators that are reporting have enough stake, but bad reputations. They have ` +
        `${withoutMajority.percent} % of stake times factor, and more than half is needed (see kubectl get vn -o wide). ` +
        `Repair those that are missing, first ${withoutMajority.missing.slice(0, 3).join(', ')}, or delete them. ${DELETION_WARNING}`,
    );
  }
  return falseCondition(
    'Ready',
    REASONS.QuorumLost,
    `No version can be certified: the validators that are reporting have ${reporting} of ${total} votes, and ` +
      `${model.spec.versions.quorum} are needed. Where four or more vote, each counts for less than a third. ` +
      `Repair those that are not ready (see kubectl get vn), or delete them. ${DELETION_WARNING}`,
  );
}

/** Whether all validators that do not report still have time to start. Nobody should be told to delete them then. */
function areMissingStarting(found: Findings): boolean {
  const reporting = new Set(recentReports(found).map(({ node }) => node));
  return found.learners.every(
    ({ node, leaving, stopped, startsUntil = 0 }) =>
      leaving || stopped || reporting.has(node) || found.now < startsUntil,
  );
}

/** Whether a shard is fully replicated as the current spec of its model asks. */
export function isReplicated({ model }: Pick<ModelWorld, 'model'>, shard: ModelShard): boolean {
  return isUpToDate(model, shard) && findCondition(shard, 'FullyReplicated')?.status === 'True';
}

const isUpToDate = (
  { spec: { shards, pipeline } }: ModelWorld['model'],
  { metadata, spec, status }: ModelShard,
): boolean =>
  (pipeline !== undefined || spec.of === shards.count) &&
  spec.replicas === shards.replicas &&
  status?.observedGeneration === metadata.generation;

function replicatedCondition(found: Findings): DesiredCondition {
  const { model, shards, versions } = found;
  const lost = lostReplicas(found);
  if (lost !== undefined) return lost;
  if (versions.version === undefined) {
    const why = isTrained(model.spec)
      ? 'No version has been certified yet.'
      : 'The pretrained model is not stored yet.';
    return unknownCondition('Replicated', REASONS.NoVersion, why);
  }
  if (isScaledToZero(found)) return stopped('Replicated', found);
  if (found.hasNoShards) return trueCondition('Replicated', REASONS.Reconciled, 'Each server keeps all files.');
  const count = shardCountOf(model, shards);
  const short = shards.filter((shard) => !isReplicated(found, shard));
  const ready = shards.length - short.length;
  if (short.length === 0 && ready >= count)
    return trueCondition('Replicated', REASONS.Reconciled, `All ${ready} shards are fully replicated.`);
  const [first] = short;
  const why = first !== undefined && isUpToDate(model, first) ? findCondition(first, 'FullyReplicated') : undefined;
  // Volumes that are too small need a user's help, so this reason goes first.
  const full = short.some(
    (shard) => isUpToDate(model, shard) && findCondition(shard, 'FullyReplicated')?.reason === REASONS.CapacityExceeded,
  );
  return falseCondition(
    'Replicated',
    full ? REASONS.CapacityExceeded : REASONS.UnderReplicated,
    `${ready} of ${count} shards are fully replicated.` +
      (first === undefined ? '' : ` ${first.metadata.name}: ${why?.message ?? 'It was just created or changed.'}`),
  );
}
