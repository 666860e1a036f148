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
import { parseQuantity } from '../../base/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { DELETION_WARNING } from '../node/drain.ts';
import { isStopped } from '../node/stopped.ts';
import { type Judgement, judged, kstatusOf, no, yes } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { templateHash } from './children/node.ts';
import type { MemberState } from './member-state.ts';
import { planUpdates, surplus } from './plan.ts';
import { rolloutOf } from './upgrade/rollout.ts';
import type { FleetWorld } from './world.ts';

/** Reasons why a validator cannot be drained. */
const CANNOT_DRAIN = [REASONS.UnderReplicated, REASONS.CapacityExceeded] as const;

/** Reasons of a validator that is about to start. */
const STARTING: ReadonlySet<string> = new Set([REASONS.Pending, REASONS.InProgress, REASONS.ScaledToZero]);

/** The status of a ValidatorFleet. */
export function fleetStatus(world: FleetWorld, refused: readonly Refusal[] = []): ValidatorFleetStatus {
  const { fleet, members, now } = world;
  const { states: all, revisions, upgrade } = rolloutOf(world);
  const judgements = judgeFleet(world, all, refused);
  const conditions = judged(fleet.status?.conditions, judgements, fleet.metadata.generation, now);
  const target = templateHash(fleet);
  const converged = judgements.some(({ type, status }) => type === 'Converged' && status === 'True');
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
    ...(upgrade === undefined ? {} : { upgrade }),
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
    ({ node, revision, current, settled }) => revision === target && current && settled && isObserved(node),
  ).length;
}

const isObserved = ({ metadata, status }: ValidatorNode): boolean => status?.observedGeneration === metadata.generation;

/** Every condition of a ValidatorFleet, Ready first. */
function judgeFleet(
  world: FleetWorld,
  all: readonly MemberState[],
  refused: readonly Refusal[] = [],
): readonly Judgement[] {
  const { fleet } = world;
  const converged = fleet.spec.replicas === 0 ? judgeZero('Converged', world) : judgeConverged(world, all);
  const ready = judgeReady(world, all, refused);
  const progressing = judgeProgressing(fleet, ready, converged);
  // Validators that are ready with the earlier spec must not tell Helm or Flux that the new one is rolled out.
  const isRolling = ready.status === 'True' && progressing.status === 'True';
  return [ready, progressing, converged, ...kstatusOf(isRolling ? converged : ready)];
}

function judgeProgressing(fleet: ValidatorFleet, ready: Judgement, converged: Judgement): Judgement {
  const behind = [ready, converged].find(({ status }) => status !== 'True');
  if (behind === undefined) return no('Progressing', REASONS.Reconciled, 'No update is in progress.');
  const isStuck = kstatusOf(behind).some(({ type, status }) => type === 'Stalled' && status === 'True');
  if (fleet.metadata.deletionTimestamp !== undefined || isStuck)
    return no('Progressing', behind.reason, behind.message);
  return yes('Progressing', REASONS.InProgress, converged.status === 'True' ? ready.message : converged.message);
}

function judgeReady(world: FleetWorld, all: readonly MemberState[], [refusal]: readonly Refusal[]): Judgement {
  const { fleet, taken } = world;
  const { replicas, ordinals } = fleet.spec;
  if (fleet.metadata.deletionTimestamp !== undefined)
    return no('Ready', REASONS.Deleting, 'The fleet is being deleted.');
  const clash = Array.from({ length: replicas }, (_, index) =>
    nodeName(fleet.metadata.name, ordinals.start + index),
  ).find((name) => taken.has(name));
  if (clash !== undefined) {
    return no(
      'Ready',
      REASONS.NameTaken,
      `ValidatorNode ${clash} exists, but does not belong to this fleet. Create a new fleet with another name or ordinals.start, or delete that ValidatorNode. ${DELETION_WARNING}`,
    );
  }
  if (refusal !== undefined) return no('Ready', refusal.reason, refusal.message);
  if (replicas === 0) return judgeZero('Ready', world);
  if (all.length < replicas) return no('Ready', REASONS.InProgress, `${all.length} of ${replicas} validators exist.`);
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
    return no(
      'Ready',
      reason ?? REASONS.ValidatorsNotReady,
      `${down.length} of ${replicas} validators are not ready. ${first.node.metadata.name}: ${why?.message ?? 'It was just created.'}`,
    );
  }
  for (const { node } of leaving) {
    const drained = findCondition(node, NODE_CONDITIONS.Drained);
    const reason = CANNOT_DRAIN.find((one) => one === drained?.reason);
    if (reason !== undefined) {
      return no('Ready', reason, `${node.metadata.name} cannot be removed. ${drained?.message ?? ''}`);
    }
  }
  const stopped = judgeStopped('Ready', world);
  if (stopped !== undefined) return stopped;
  return yes('Ready', REASONS.Reconciled, `${replicas} of ${replicas} validators are ready.`);
}

/** A fleet without replicas is as its spec says once all its pods have stopped. */
function judgeZero(type: 'Ready' | 'Converged', { members }: FleetWorld): Judgement {
  const running = members.map(({ node }) => node).filter((node) => !isStopped(node));
  if (running.length === 0) {
    if (members.length === 0) return yes(type, REASONS.Reconciled, 'The fleet has no validators.');
    return yes(type, REASONS.ScaledToZero, 'All validators are stopped. Their volumes and keys are kept.');
  }
  const count = `${running.length} of ${members.length} validators have not stopped yet.`;
  const paused = running.find(({ spec }) => spec.paused);
  if (paused !== undefined)
    return no(type, REASONS.Paused, `${count} ${paused.metadata.name} is paused: set its spec.paused to false.`);
  for (const node of running) {
    const why = [NODE_CONDITIONS.PodReady, NODE_CONDITIONS.Drained]
      .map((one) => findCondition(node, one))
      .find((one) => one?.reason === REASONS.NodeLost || one?.reason === REASONS.Draining);
    if (why !== undefined) return no(type, REASONS.InProgress, `${count} ${node.metadata.name}: ${why.message}`);
  }
  return no(type, REASONS.InProgress, count);
}

/** What has stopped the update, and how to go on; undefined if nothing has. */
function judgeStopped(type: 'Ready' | 'Converged', world: FleetWorld): Judgement | undefined {
  const { upgrade } = rolloutOf(world);
  const { name } = world.fleet.metadata;
  const seen = upgrade?.regression?.message ?? '';
  if (upgrade?.phase === 'Paused') {
    return no(
      type,
      REASONS.UpgradePaused,
      `The update to revision ${upgrade.to} made validators worse and was stopped. ${seen} Correct spec.template, or return to ` +
        `the earlier revision: murmur upgrade undo ${name}. To go on anyway: murmur upgrade resume ${name}.`,
    );
  }
  if (upgrade?.phase !== 'RolledBack') return undefined;
  return no(
    type,
    REASONS.UpgradeRolledBack,
    `The update to revision ${upgrade.to} made validators worse, so all return to revision ${upgrade.from}. ${seen} The spec still ` +
      `asks for the update: correct spec.template, or take the change back: murmur upgrade undo ${name}. To try it again: ` +
      `murmur upgrade resume ${name}.`,
  );
}

function judgeConverged(world: FleetWorld, all: readonly MemberState[]): Judgement {
  const { fleet } = world;
  const { replicas, updateStrategy } = fleet.spec;
  const updated = updatedOf(world);
  const leaving = surplus(world).length;
  if (updated === replicas && all.length === updated && leaving === 0) {
    return yes('Converged', REASONS.Reconciled, 'Every validator runs the current template.');
  }
  const stopped = judgeStopped('Converged', world);
  if (stopped !== undefined) return stopped;
  const parts = [
    ...(updated < replicas ? [`${updated} of ${replicas} validators run the current template`] : []),
    ...(leaving > 0 ? [`${leaving} are being removed`] : []),
  ];
  if (updateStrategy.paused && updated < replicas) {
    const how = `murmur upgrade resume ${fleet.metadata.name}`;
    return no('Converged', REASONS.Paused, `${parts.join('; ')}. Updates are paused. To go on: ${how}.`);
  }
  const paused = all.find(({ node, current, settled }) => node.spec.paused && !(current && settled));
  if (paused !== undefined) {
    return no(
      'Converged',
      REASONS.Paused,
      `${parts.join('; ')}. ${paused.node.metadata.name} is paused: set its spec.paused to false, or that of the template.`,
    );
  }
  return no('Converged', REASONS.InProgress, `${parts.join('; ')}.${whatFor(world)}`);
}

/** What the update waits for. */
function whatFor(world: FleetWorld): string {
  const { canary } = world.fleet.spec.updateStrategy;
  if (rolloutOf(world).upgrade?.phase === 'Canary' && canary !== undefined)
    return ` The others follow when ${canary.count} have run for ${canary.minutes} minutes without a regression.`;
  const { waits } = planUpdates(world);
  return waits === undefined ? '' : ` Waiting: ${waits}.`;
}
