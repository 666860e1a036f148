import {
  findCondition,
  isTrue,
  LABELS,
  NODE_CONDITIONS,
  nodeName,
  REASONS,
  readyText,
  type ValidatorFleetStatus,
} from '../../api/index.ts';
import { defined, parseQuantity } from '../../lib/base/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { isStopped } from '../objects/stopped.ts';
import { vacanciesOf } from '../queue/groups.ts';
import { awaitsAdmission } from '../queue/queued-pod.ts';
import { evictionWarning } from '../queue/standing.ts';
import {
  type DesiredCondition,
  falseCondition,
  kstatusOf,
  trueCondition,
  updateConditions,
} from '../reconcile/conditions.ts';
import { DELETION_WARNING } from '../reconcile/deletion-warning.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { templateHash } from './children/node.ts';
import type { MemberState } from './member-state.ts';
import { planUpdates, surplus, whyShrinkWaits } from './plan.ts';
import { suspendRefusals } from './rest/resting.ts';
import { sleepStatus } from './rest/sleep.ts';
import { rolloutOf } from './upgrade/rollout.ts';
import type { FleetWorld } from './world.ts';

/** Reasons why a validator cannot be drained. */
const CANNOT_DRAIN = [REASONS.UnderReplicated, REASONS.CapacityExceeded, REASONS.FleetSuspended] as const;

/** Reasons of a validator that is about to start. */
const STARTING: ReadonlySet<string> = new Set([REASONS.Pending, REASONS.InProgress, REASONS.ScaledToZero]);

/** Reasons why the pod of a validator is still there. */
const NOT_STOPPING: ReadonlySet<string | undefined> = new Set([
  REASONS.NodeLost,
  REASONS.Draining,
  REASONS.FleetSuspended,
]);

/** The status of a ValidatorFleet. */
export function fleetStatus(world: FleetWorld, refused: readonly Refusal[] = []): ValidatorFleetStatus {
  const { fleet, members, now } = world;
  const { states: all, revisions, upgrade } = rolloutOf(world);
  const desiredConditions = fleetConditions(world, all, [...refused, ...suspendRefusals(world)]);
  const conditions = updateConditions(fleet.status?.conditions, desiredConditions, fleet.metadata.generation, now);
  const target = templateHash(fleet);
  const converged = desiredConditions.some(({ type, status }) => type === 'Converged' && status === 'True');
  const present = members.filter(({ node }) => !isStopped(node));
  const current = converged && present.length === members.length ? target : fleet.status?.currentVersion;
  return {
    ...(fleet.metadata.generation === undefined ? {} : { observedGeneration: fleet.metadata.generation }),
    ready: readyText(conditions.find(({ type }) => type === 'Ready')),
    conditions,
    replicas: present.length,
    readyReplicas: members.filter(({ node }) => isTrue(node, NODE_CONDITIONS.Ready)).length,
    updatedReplicas: updatedOf(world),
    ...largestVolume(members.map(({ node }) => node)),
    selector: `${LABELS.fleet}=${fleet.metadata.name}`,
    ...(current === undefined ? {} : { currentVersion: current }),
    targetVersion: target,
    defaultImage: world.image,
    revisions: [...revisions],
    ...defined({ upgrade, sleep: sleepStatus(world) }),
  };
}

function largestVolume(nodes: readonly ValidatorNode[]): Pick<ValidatorFleetStatus, 'volumeSize'> {
  const [volumeSize] = nodes
    .flatMap(({ status }) => status?.volumeSize ?? [])
    .toSorted((a, b) => parseQuantity(b) - parseQuantity(a));
  return volumeSize === undefined ? {} : { volumeSize };
}

/** Number of validators that run what the spec asks for, and whose status is about that spec. */
function updatedOf(world: FleetWorld): number {
  const { states, target } = rolloutOf(world);
  return states.filter(
    ({ node, revision, current, isPodUpdated }) => revision === target && current && isPodUpdated && isObserved(node),
  ).length;
}

const isObserved = ({ metadata, status }: ValidatorNode): boolean => status?.observedGeneration === metadata.generation;

/** Every condition of a ValidatorFleet, Ready first. */
function fleetConditions(
  world: FleetWorld,
  all: readonly MemberState[],
  refused: readonly Refusal[] = [],
): readonly DesiredCondition[] {
  const { fleet } = world;
  const converged =
    fleet.spec.replicas === 0 ? scaledToZeroCondition('Converged', world) : convergedCondition(world, all);
  const ready = readyCondition(world, all, refused);
  const progressing = progressingCondition(fleet, ready, converged);
  // Validators that are ready with the earlier spec must not tell Helm or Flux that the new one is rolled out.
  const isRolling = ready.status === 'True' && progressing.status === 'True';
  return [ready, progressing, converged, ...kstatusOf(isRolling ? converged : ready)];
}

function progressingCondition(
  fleet: ValidatorFleet,
  ready: DesiredCondition,
  converged: DesiredCondition,
): DesiredCondition {
  const behind = [ready, converged].find(({ status }) => status !== 'True');
  if (behind === undefined) return falseCondition('Progressing', REASONS.Reconciled, 'No update is in progress.');
  const isStuck = kstatusOf(behind).some(({ type, status }) => type === 'Stalled' && status === 'True');
  if (fleet.metadata.deletionTimestamp !== undefined || isStuck)
    return falseCondition('Progressing', behind.reason, behind.message);
  return trueCondition(
    'Progressing',
    REASONS.InProgress,
    converged.status === 'True' ? ready.message : converged.message,
  );
}

function readyCondition(
  world: FleetWorld,
  all: readonly MemberState[],
  [refusal]: readonly Refusal[],
): DesiredCondition {
  const { fleet, taken } = world;
  const { replicas, ordinals } = fleet.spec;
  if (fleet.metadata.deletionTimestamp !== undefined)
    return falseCondition('Ready', REASONS.Deleting, 'The fleet is being deleted.');
  const clash = Array.from({ length: replicas }, (_, index) =>
    nodeName(fleet.metadata.name, ordinals.start + index),
  ).find((name) => taken.has(name));
  if (clash !== undefined) {
    return falseCondition(
      'Ready',
      REASONS.NameTaken,
      `ValidatorNode ${clash} exists, but does not belong to this fleet. Create a new fleet with another name or ordinals.start, or delete that ValidatorNode. ${DELETION_WARNING}`,
    );
  }
  if (refusal !== undefined) return falseCondition('Ready', refusal.reason, refusal.message);
  if (replicas === 0) return scaledToZeroCondition('Ready', world);
  if (all.length < replicas)
    return falseCondition(
      'Ready',
      REASONS.InProgress,
      `${all.length} of ${replicas} validators exist.${deletionText(world)}`,
    );
  const leaving = surplus(world);
  const down = all.filter(({ node }) => !isTrue(node, NODE_CONDITIONS.Ready));
  const [first] = down;
  if (first !== undefined) {
    const why = findCondition(first.node, NODE_CONDITIONS.Ready);
    // The fleet takes the reason of a validator, since that is where the problem is.
    const reason = down
      .map(({ node }) => findCondition(node, NODE_CONDITIONS.Ready))
      .map((condition) => Object.values(REASONS).find((one) => one === condition?.reason))
      .find((one) => one !== undefined && !STARTING.has(one));
    return falseCondition(
      'Ready',
      reason ?? REASONS.ValidatorsNotReady,
      `${down.length} of ${replicas} validators are not ready.${queueText(world)} ${first.node.metadata.name}: ${why?.message ?? 'It was just created.'}`,
    );
  }
  for (const { node } of leaving) {
    const drained = findCondition(node, NODE_CONDITIONS.Drained);
    const reason = CANNOT_DRAIN.find((one) => one === drained?.reason);
    if (reason !== undefined) {
      return falseCondition('Ready', reason, `${node.metadata.name} cannot be removed. ${drained?.message ?? ''}`);
    }
  }
  const stopped = stoppedUpgradeCondition('Ready', world);
  if (stopped !== undefined) return stopped;
  return trueCondition(
    'Ready',
    REASONS.Reconciled,
    `${replicas} of ${replicas} validators are ready.${unusedQuotaText(world)}`,
  );
}

/** What a deleted validator waits for, before it can be replaced. */
function deletionText({ members }: FleetWorld): string {
  const node = members.find((one) => findCondition(one.node, NODE_CONDITIONS.Ready)?.reason === REASONS.Deleting)?.node;
  return node === undefined
    ? ''
    : ` ${node.metadata.name} is being deleted. ${findCondition(node, NODE_CONDITIONS.Ready)?.message}`;
}

/** What Kueue means for validators that are not ready. An updated pod may wait for the quota that its predecessor has left. */
function queueText(world: FleetWorld): string {
  const pods = world.members.flatMap(({ pod }) => pod ?? []);
  const warning = evictionWarning(pods);
  if (warning !== undefined) return ` ${warning}`;
  return pods.some(awaitsAdmission) ? unusedQuotaText(world) : '';
}

/** Kueue frees the quota of a group only as a whole. */
function unusedQuotaText({ members }: FleetWorld): string {
  const { length } = vacanciesOf(members.flatMap(({ pod }) => pod ?? []));
  return length === 0
    ? ''
    : ` Kueue still reserves quota for ${length} more. To free it, suspend the fleet and resume it.`;
}

/** A fleet without replicas is as its spec says once all its pods have stopped. */
function scaledToZeroCondition(type: 'Ready' | 'Converged', world: FleetWorld): DesiredCondition {
  const { members, rest } = world;
  const running = members.map(({ node }) => node).filter((node) => !isStopped(node));
  if (running.length === 0) {
    if (members.length === 0) return trueCondition(type, rest ?? REASONS.Reconciled, 'The fleet has no validators.');
    return trueCondition(
      type,
      rest ?? REASONS.ScaledToZero,
      `All validators are stopped. Their volumes and keys are kept.${postponedText(world)}`,
    );
  }
  const count = `${running.length} of ${members.length} validators have not stopped yet.`;
  const paused = running.find(({ spec }) => spec.paused);
  if (paused !== undefined)
    return falseCondition(
      type,
      REASONS.Paused,
      `${count} ${paused.metadata.name} is paused: set its spec.paused to false.`,
    );
  for (const node of running) {
    const why = [NODE_CONDITIONS.PodReady, NODE_CONDITIONS.Drained]
      .map((one) => findCondition(node, one))
      .find((one) => NOT_STOPPING.has(one?.reason));
    if (why !== undefined)
      return falseCondition(type, REASONS.InProgress, `${count} ${node.metadata.name}: ${why.message}`);
  }
  return falseCondition(type, REASONS.InProgress, count);
}

/** What waits until a stopped fleet runs again. */
function postponedText(world: FleetWorld): string {
  const { upgrade } = rolloutOf(world);
  const leaving = world.members.find(
    ({ node }) => findCondition(node, NODE_CONDITIONS.Drained)?.reason === REASONS.FleetSuspended,
  );
  const postponed = [
    ...(leaving === undefined ? [] : [`The drain of ${leaving.node.metadata.name}`]),
    ...(upgrade?.phase === 'Canary' || upgrade?.phase === 'Rolling' ? [`The update to revision ${upgrade.to}`] : []),
  ];
  return postponed.map((what) => ` ${what} waits until they run again.`).join('');
}

/** What has stopped the update, and how to continue; undefined if nothing has. */
function stoppedUpgradeCondition(type: 'Ready' | 'Converged', world: FleetWorld): DesiredCondition | undefined {
  const { upgrade } = rolloutOf(world);
  const { name } = world.fleet.metadata;
  const seen = upgrade?.regression?.message ?? '';
  if (upgrade?.phase === 'Paused') {
    return falseCondition(
      type,
      REASONS.UpgradePaused,
      `The update to revision ${upgrade.to} made validators worse and was stopped. ${seen} Correct spec.template, or return to ` +
        `the earlier revision: murmur upgrade undo ${name}. To go on anyway: murmur upgrade resume ${name}.`,
    );
  }
  if (upgrade?.phase !== 'RolledBack') return undefined;
  return falseCondition(
    type,
    REASONS.UpgradeRolledBack,
    `The update to revision ${upgrade.to} made validators worse, so all return to revision ${upgrade.from}. ${seen} The spec still ` +
      `asks for the update: correct spec.template, or take the change back: murmur upgrade undo ${name}. To try it again: ` +
      `murmur upgrade resume ${name}.`,
  );
}

function convergedCondition(world: FleetWorld, all: readonly MemberState[]): DesiredCondition {
  const { fleet } = world;
  const { replicas, updateStrategy } = fleet.spec;
  const updated = updatedOf(world);
  const leaving = surplus(world).length;
  if (updated === replicas && all.length === updated && leaving === 0) {
    return trueCondition('Converged', REASONS.Reconciled, 'Every validator runs the current template.');
  }
  const stopped = stoppedUpgradeCondition('Converged', world);
  if (stopped !== undefined) return stopped;
  const parts = [
    ...(updated < replicas ? [`${updated} of ${replicas} validators run the current template`] : []),
    ...(leaving > 0 ? [`${leaving} are being removed`] : []),
  ];
  if (updateStrategy.paused && updated < replicas) {
    const how = `murmur upgrade resume ${fleet.metadata.name}`;
    return falseCondition('Converged', REASONS.Paused, `${parts.join('; ')}. Updates are paused. To go on: ${how}.`);
  }
  const paused = all.find(({ node, current, isPodUpdated }) => node.spec.paused && !(current && isPodUpdated));
  if (paused !== undefined) {
    return falseCondition(
      'Converged',
      REASONS.Paused,
      `${parts.join('; ')}. ${paused.node.metadata.name} is paused: set its spec.paused to false, or that of the template.`,
    );
  }
  return falseCondition('Converged', REASONS.InProgress, `${parts.join('; ')}.${waitingFor(world)}`);
}

/** What the update waits for. */
function waitingFor(world: FleetWorld): string {
  const { canary } = world.fleet.spec.updateStrategy;
  if (rolloutOf(world).upgrade?.phase === 'Canary' && canary !== undefined)
    return ` The others follow when ${canary.count} have run for ${canary.minutes} minutes without a regression.`;
  const { waits = whyShrinkWaits(world) } = planUpdates(world);
  return waits === undefined ? '' : ` Waiting: ${waits}.`;
}
