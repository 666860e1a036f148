/** Whether a Model needs the pods of a fleet. Pure. See ADR 120. */

import {
  findCondition,
  findVersion,
  hasCommonRounds,
  isServed,
  isServer,
  isTrained,
  isTrue,
  LABELS,
  modelUid,
  REASONS,
  selectable,
  serves,
  trains,
} from '../../../api/index.ts';
import { type ModelReport, requestTag } from '../../../network/overlay/index.ts';
import { isServing } from '../../disruption/serving-guard.ts';
import type { NetworkMember } from '../../disruption/world.ts';
import type { Model } from '../../kinds.ts';
import { whyPaused } from '../../model/improving.ts';
import { isCurrent } from '../../model/world.ts';
import { effectiveSpec, isSuspended } from '../../objects/effective-spec.ts';
import { hasRun, restOf } from '../../objects/rest.ts';
import { isConvicted } from '../../objects/stake.ts';
import { isAsleep, mustStop } from '../../objects/stopped.ts';
import { freshModelReport, isFresh } from '../../reports/received-report.ts';
import type { FleetWorld } from '../world.ts';

/** A woken server that does not answer after this time may lack a version that only the validators have. */
const WAKING_MS = 120_000;

/** What a fleet is to one Model. */
export interface Duty {
  readonly model: Model;
  /** The validators and servers of the network, but for those that leave or that a user has stopped. */
  readonly members: readonly NetworkMember[];
  /** Those of other fleets that answer while this one sleeps. */
  readonly standIns: readonly NetworkMember[];
  /** Whether the Model is served, and this fleet answers for it or has the versions that others answer with. */
  readonly backsAnswers: boolean;
  /** Whether a request wakes the fleet. Servers exist for requests, but validators leave them to their stand-ins. */
  readonly takesRequests: boolean;
}

/** One for each Model that the fleet trains or serves. */
export function dutiesOf(world: FleetWorld, networkMembers: readonly NetworkMember[]): readonly Duty[] {
  const isOfServers = isServer(world.fleet.spec.template);
  const own = world.members.map(({ node }) => selectable(node));
  const members = networkMembers.filter(
    ({ node }) => !node.metadata.deletionTimestamp && !isConvicted(node) && (isAsleep(node) || !mustStop(node)),
  );
  // If two fleets with `sleep` each left the answers to the other, both would fall asleep. So between such fleets it goes one way
  // only: the validators of `flock` may leave the answers to the servers of `web`, but `web` never leaves them to `flock`.
  const dependable = members.filter(
    ({ node }) => !world.maySleep(node.metadata.labels?.[LABELS.fleet]) || (!isOfServers && isServer(node)),
  );
  return world.models.flatMap((model) => {
    const spec = effectiveSpec(model);
    const runsStages = spec.pipeline !== undefined && !isOfServers;
    const answers = isServed(model) && (runsStages || own.some((one) => serves(one, spec)));
    if (!answers && !own.some((one) => trains(one, spec))) return [];
    const standIns = runsStages ? [] : dependable.filter(({ node }) => serves(selectable(node), spec));
    const takesRequests = answers && (isOfServers || standIns.length === 0);
    const backsAnswers = answers || (isServed(model) && standIns.length > 0);
    return [{ model, members, standIns, backsAnswers, takesRequests }];
  });
}

/** Why a fleet that runs must not fall asleep, as it reads after the name of the Model. */
export const whyNeeded = (world: FleetWorld, duty: Duty): string | undefined =>
  whyTrained(world, duty) ?? whyUnsettled(world, duty) ?? whyRequested(world, duty) ?? whyLastToAnswer(world, duty, 0);

/** Why a sleeping fleet must wake, although no spec has changed. */
export function whyWoken(world: FleetWorld, duty: Duty): string | undefined {
  // Servers must get the versions that a changed file brings.
  if (
    isServer(world.fleet.spec.template) &&
    isTrue(duty.model, 'Learning') &&
    whyTrained(world, duty) !== undefined &&
    world.isListening
  )
    return 'is being trained.';
  // An operator that has just started has no reports of the stand-ins yet.
  const isKnown = world.isListening || duty.standIns.every(({ pod }) => pod === undefined);
  return whyRequested(world, duty) ?? (isKnown ? whyLastToAnswer(world, duty, WAKING_MS) : undefined);
}

function reportOf(
  { received, now }: FleetWorld,
  { node }: Pick<NetworkMember, 'node'>,
  model: Model,
): ModelReport | undefined {
  const report = freshModelReport(received(node.metadata.name), modelUid(model), now);
  return report !== undefined && isCurrent(model, report) ? report : undefined;
}

/** The trainers must say themselves that they are at rest. After a new export, the status still shows the plateau of the last one. */
function whyTrained(world: FleetWorld, { model, members }: Duty): string | undefined {
  const { spec } = model;
  if (!isTrained(spec) || findCondition(model, 'Learning')?.reason === REASONS.PrivacyBudgetSpent) return undefined;
  const trainers = members.filter(({ node }) => !isAsleep(node) && trains(selectable(node), spec));
  if (trainers.some((member) => reportOf(world, member, model)?.isAtRest !== true))
    return 'is being trained. Training ends by learning.earlyStopping, stopAtTarget, epochs or code.rounds, or by suspend.';
  if (isSuspended(model) || isServer(world.fleet.spec.template)) return undefined;
  if (
    hasCommonRounds(effectiveSpec(model)) &&
    !model.status?.commonRounds?.final &&
    whyPaused(model) !== REASONS.TargetReached
  )
    return 'has no final result of its rounds yet.';
  if (spec.data?.users !== undefined) return 'takes rows of users, which can arrive at any time.';
  if (world.members.some((member) => reportOf(world, member, model)?.watchesData))
    return 'reads files that can change while its spec stays the same. Set data.sha256, or upload the files.';
  return undefined;
}

/** What is left to do with the last version once training has ended. */
function whyUnsettled(world: FleetWorld, { model }: Duty): string | undefined {
  const { fleet, members } = world;
  const { metadata, spec, status } = model;
  const ready = findCondition(model, 'Ready');
  const isExcused = isSuspended(model) || ready?.reason === REASONS.ScaledToZero;
  if (status?.observedGeneration !== metadata.generation || (ready?.status !== 'True' && !isExcused))
    return 'is not ready.';
  // For example, `murmur pull` wakes the fleet of a suspended Model, which must not fall asleep again before it has read its data.
  if (members.some((member) => reportOf(world, member, model)?.loading !== undefined)) return 'is being loaded.';
  if (isServer(fleet.spec.template) || status?.version === undefined) return undefined;
  if (spec.backup !== undefined && !isTrue(model, 'BackedUp')) return 'is not backed up yet.';
  const { serving, bestVersion, servedVersion } = status;
  const isDecided = bestVersion?.cid === servedVersion?.cid || findCondition(model, 'Promoted')?.status === 'False';
  const awaitsBest = serving?.policy === 'best' && bestVersion !== undefined && !isSuspended(model);
  return awaitsBest && !isDecided ? 'does not answer with its best version yet.' : undefined;
}

function whyRequested(world: FleetWorld, { model, members, takesRequests }: Duty): string | undefined {
  const tag = requestTag(modelUid(model));
  const isAsked = (member: NetworkMember): boolean => {
    const last = world.received(member.node.metadata.name);
    return isFresh(last, world.now) && last.report.requested?.includes(tag) === true;
  };
  return takesRequests && members.some(isAsked) ? 'gets requests.' : undefined;
}

/**
 * Why the Model needs this fleet for its answers, although no request has come. Without `scaleToZero`, it does until a stand-in answers
 * with the served version. With it, it does only while a stand-in runs that lacks this version, and so may have to fetch it from here.
 * @param wakingMs how long such a stand-in may load by itself. A server that a request has just woken has the version on its volume,
 * and should not wake the validators too. One that is new, or has stopped before that version existed, does so at once.
 */
function whyLastToAnswer(
  world: FleetWorld,
  { model, standIns, backsAnswers }: Duty,
  wakingMs: number,
): string | undefined {
  if (!backsAnswers) return undefined;
  const running = standIns.filter(({ node }) => !isAsleep(node));
  const served = isTrained(model.spec) ? model.status?.servedVersion?.cid : undefined;
  const hasVersion = (member: NetworkMember): boolean =>
    served === undefined || reportOf(world, member, model)?.serves === served;
  if (running.some((member) => isServing(world, member, model) && hasVersion(member))) return undefined;
  if (model.spec.serving?.scaleToZero === undefined)
    return 'has no other pod that answers. Add a fleet of servers that stays awake, or set its serving.scaleToZero: {}.';
  const certifiedAt = Date.parse(findVersion(model.status, served ?? '')?.certifiedAt ?? '');
  const isOverdue = ({ node, pod }: NetworkMember): boolean =>
    !hasRun(node) ||
    Date.parse(restOf(node)?.ranUntil ?? '') < certifiedAt ||
    (pod === undefined || pod.metadata.deletionTimestamp
      ? 0
      : world.now - Date.parse(pod.metadata.creationTimestamp)) >= wakingMs;
  return running.some(isOverdue) ? 'is not loaded by its servers yet.' : undefined;
}
