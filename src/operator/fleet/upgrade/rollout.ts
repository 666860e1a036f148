import { maxUnavailableOf, ordinalOf } from '../../../api/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../../kinds.ts';
import { REVISION } from '../../labels.ts';
import { needsOtherQuota } from '../../node/queue-place.ts';
import { isPodReady } from '../../objects/pod.ts';
import { isAwaited } from '../../objects/rest.ts';
import { type Goal, type MemberState, stateOf } from '../member-state.ts';
import type { FleetMember, FleetWorld } from '../world.ts';
import { nextPhase } from './phase.ts';
import { type Recorded, recordOf, type Upgrade } from './record.ts';
import { fleetWith, type Revision } from './revision.ts';

/** Which validator is to run which revision now. */
export interface Rollout extends Recorded {
  /** The revision that the spec asks for. */
  readonly target: Revision;
  /** Each validator that the fleet keeps, compared with what it is to run. */
  readonly states: readonly MemberState[];
  /** What new validators run. */
  readonly goalOfNew: Goal;
}

const planned = new WeakMap<FleetWorld, Rollout>();

/** The rollout of a fleet at this moment. Computed once for each world. */
export function rolloutOf(world: FleetWorld): Rollout {
  const rollout = planned.get(world) ?? planRollout(world);
  planned.set(world, rollout);
  return rollout;
}

/**
 * Whether the status says already how far the upgrade is. Validators are updated only then: what is planned next depends on how
 * many are updated, so it could be forgotten otherwise.
 */
export function isRecorded(world: FleetWorld): boolean {
  const { upgrade } = rolloutOf(world);
  const recorded = world.fleet.status?.upgrade;
  if (upgrade === undefined) return true;
  return upgrade.phase === recorded?.phase && upgrade.since === recorded.since && upgrade.to === recorded.to;
}

/** Whether the fleet should have this validator. */
export function isWanted(fleet: ValidatorFleet, node: ValidatorNode): boolean {
  const ordinal = ordinalOf(fleet.metadata.name, node.metadata.name);
  const { start } = fleet.spec.ordinals;
  return ordinal !== undefined && ordinal >= start && ordinal < start + fleet.spec.replicas;
}

function planRollout(world: FleetWorld): Rollout {
  const { fleet, image, members } = world;
  const staying = members.filter(({ node }) => isWanted(fleet, node) && node.metadata.deletionTimestamp === undefined);
  const record = recordOf(world, staying);
  const { revisions } = record;
  const target = revisions[revisions.length - 1] as Revision;
  const next: Goal = { revision: target, fleet };
  const goalFor = (revision: Revision): Goal =>
    revision === target ? next : { revision, fleet: fleetWith(fleet, revision, image) };
  const updated = staying
    .filter(({ node }) => node.metadata.annotations?.[REVISION] === target.hash)
    .map((member) => stateOf(world, member, next));
  const upgrade =
    record.upgrade === undefined
      ? undefined
      : nextPhase(world, { revisions, upgrade: record.upgrade }, updated, staying.length);
  const from = revisions.find(({ number }) => number === upgrade?.from);
  const goals = goalsOf(world, staying, { revisions, upgrade, target, from });
  const known = new Map(updated.map((state) => [state.node, state]));
  return {
    revisions,
    upgrade,
    target,
    states: staying.map((member) => {
      const goal = goals(member);
      const state = goal === target ? known.get(member.node) : undefined;
      return state ?? stateOf(world, member, goalFor(goal));
    }),
    goalOfNew: goalFor(isHeld(fleet, upgrade) ? (from ?? target) : target),
  };
}

/** Whether some validators are kept from being updated. */
const isHeld = ({ spec }: ValidatorFleet, upgrade: Upgrade | undefined): boolean =>
  spec.updateStrategy.paused === true ||
  upgrade?.phase === 'Canary' ||
  upgrade?.phase === 'Paused' ||
  upgrade?.phase === 'RolledBack';

interface Choice extends Recorded {
  readonly target: Revision;
  readonly from: Revision | undefined;
}

/** What each validator is to run. */
function goalsOf(
  { fleet, now }: FleetWorld,
  staying: readonly FleetMember[],
  { revisions, upgrade, target, from }: Choice,
): (member: FleetMember) => Revision {
  /** Validators that an earlier release of the operator has updated last do not say what they run. */
  const hashOf = ({ node }: FleetMember): string => node.metadata.annotations?.[REVISION] ?? (from ?? target).hash;
  const { paused, canary } = fleet.spec.updateStrategy;
  if (paused || upgrade?.phase === 'Paused') {
    return (member) => revisions.find(({ hash }) => hash === hashOf(member)) ?? from ?? target;
  }
  if (from === undefined) return () => target;
  if (!isHeld(fleet, upgrade)) {
    const updated = staying.filter((member) => hashOf(member) === target.hash);
    if (updated.some(({ pod }) => isPodReady(pod))) return () => target;
    // The new revision has not run yet. A fleet that wakes risks no more validators on it than one that is awake.
    const waking = staying
      .filter((member) => hashOf(member) === from.hash && isAwaited(member.node, now))
      // Kueue would keep the quota of the old pod, and its successor might never get any.
      .filter(({ node }) => !needsOtherQuota(node, fleet.spec.template.spec))
      .sort((a, b) => ordinalIn(fleet, b) - ordinalIn(fleet, a));
    const spared = new Set(waking.slice(Math.max(0, maxUnavailableOf(fleet.spec) - updated.length)));
    return (member) => (spared.has(member) ? from : target);
  }
  if (upgrade?.phase === 'RolledBack') return () => from;
  // Validators that run neither revision have a superseded one, so they do not wait.
  const [waiting, ahead] = [
    staying.filter((member) => hashOf(member) === from.hash),
    staying.filter((member) => hashOf(member) !== from.hash),
  ];
  // A validator that is down anyway would show nothing.
  const order = waiting.toSorted(
    (a, b) => Number(isPodReady(b.pod)) - Number(isPodReady(a.pod)) || ordinalIn(fleet, b) - ordinalIn(fleet, a),
  );
  const chosen = new Set([...ahead, ...order.slice(0, Math.max(0, (canary?.count ?? 0) - ahead.length))]);
  return (member) => (chosen.has(member) ? target : from);
}

const ordinalIn = (fleet: ValidatorFleet, { node }: FleetMember): number =>
  ordinalOf(fleet.metadata.name, node.metadata.name) ?? 0;
