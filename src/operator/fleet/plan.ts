import {
  isTrue,
  LABELS,
  maxUnavailableOf,
  NODE_CONDITIONS,
  nodeName,
  ordinalOf,
  writtenStatus,
} from '../../api/index.ts';
import { type Existing, keyOf, mergePatchOf } from '../../lib/kube/index.ts';
import { disruptionGuard } from '../disruption/disruption-guard.ts';
import { servingBlocker } from '../disruption/serving-guard.ts';
import { ValidatorNode } from '../kinds.ts';
import { CORDONED_BY_FLEET, SCALED_TO_ZERO } from '../labels.ts';
import { isTemporary, wantedOrdinals } from '../objects/ordinals.ts';
import { mustStop } from '../objects/stopped.ts';
import { planStandings } from '../queue/standing.ts';
import type { Action } from '../reconcile/action.ts';
import { deletion } from '../reconcile/action.ts';
import { planAdoption } from './adoption.ts';
import { buildNode } from './children/node.ts';
import { planBudget } from './disruption-budget.ts';
import { type MemberState, wantedNode, withOwnSwitches } from './member-state.ts';
import { planTemporary } from './temporary-validator.ts';
import { isRecorded, isWanted, rolloutOf } from './upgrade/rollout.ts';
import type { FleetMember, FleetWorld } from './world.ts';

/**
 * The next actions for one fleet. Missing validators are created up to {@link MAX_PENDING_CREATES} at a time. Surplus ones are deleted
 * one by one, from the highest ordinal, after they were drained. Others are updated as maxUnavailable allows, broken ones
 * first. A fleet that is scaled to zero deletes none: it stops them, since no validator would be left to hold what they have learned.
 *
 * Invariants (test/unit/operator/fleet/plan.medium.test.ts): an update replaces a running pod only while fewer than maxUnavailable
 * validators are unavailable, and two thirds of the voting weight and a copy of each chunk stay online; a validator is deleted
 * only after it was drained, or by a user. A temporary one is drained by its deletion.
 */
export function planFleet(world: FleetWorld): readonly Action[] {
  const { fleet, namespaceTerminating } = world;
  if (fleet.metadata.deletionTimestamp !== undefined || namespaceTerminating) return [];
  return [
    ...planAdoption(world),
    ...planGrowth(world),
    ...planUpdates(world).actions,
    ...planShrink(world),
    ...planTemporary(world),
    ...planBudget(world),
    ...planStandings(world.members.flatMap(({ pod }) => pod ?? [])),
  ];
}

/**
 * Maximum number of new validators that may wait for their first reconcile at once, so that other changes do not have to wait behind
 * more of them.
 */
export const MAX_PENDING_CREATES = 64;

function planGrowth(world: FleetWorld): readonly Action[] {
  const { fleet, members, restored, taken } = world;
  const names = new Set([...members.map(({ node }) => node), ...restored].map(({ metadata }) => metadata.name));
  const unseen = members.filter(({ node }) => writtenStatus(node) === undefined).length;
  return wantedOrdinals(fleet)
    .map((ordinal) => ({ ordinal, name: nodeName(fleet.metadata.name, ordinal) }))
    .filter(({ name }) => !names.has(name) && !taken.has(name))
    .slice(0, Math.max(0, MAX_PENDING_CREATES - unseen))
    .map(({ ordinal }) => ({
      do: 'apply',
      kind: ValidatorNode,
      object: wantedNode(world, ordinal, rolloutOf(world).goalOfNew).object,
    }));
}

/** Update order. Broken validators come first: updating them costs nothing, and may repair them. */
const cost = ({ up, available }: MemberState): number => (!up ? 0 : available ? 2 : 1);

/** Updates of validators, and why others have to wait. */
export interface Updates {
  readonly actions: readonly Action[];
  readonly waits: string | undefined;
}

export function planUpdates(world: FleetWorld): Updates {
  const { fleet } = world;
  if (!isRecorded(world)) return { actions: [], waits: undefined };
  const { states } = rolloutOf(world);
  const limit = maxUnavailableOf(fleet.spec);
  const missing = fleet.spec.replicas - states.length;
  let unavailable = missing + states.filter(({ available }) => !available).length;
  let down = missing + states.filter(({ up, current, isPodUpdated }) => !up || (current && !isPodUpdated)).length;
  const blockerOf = disruptionGuard(world);
  const actions: Action[] = [];
  let waits: string | undefined;
  for (const state of [...states].sort((a, b) => cost(a) - cost(b) || b.ordinal - a.ordinal)) {
    if (state.current) continue;
    if (state.up && !state.isPodUpdated) {
      if (state.available ? unavailable >= limit : down >= limit) continue;
      const why = blockerOf(state.node.metadata.name);
      waits ??= why;
      if (why !== undefined) continue;
      if (state.available) unavailable += 1;
      down += 1;
    }
    actions.push({ do: 'apply', kind: ValidatorNode, object: state.wanted }, ...planRestoration(state));
  }
  return { actions, waits };
}

/** Removes fields that others have added to the spec. Applying the template does not remove them. */
function planRestoration({ node, wanted }: MemberState): readonly Action[] {
  // Fields of an older template are removed by the apply.
  if (node.metadata.labels?.[LABELS.templateHash] !== wanted.metadata.labels?.[LABELS.templateHash]) return [];
  const patch = mergePatchOf(node.spec, withOwnSwitches(node.spec, wanted.spec));
  return patch === undefined ? [] : [{ do: 'patch', kind: ValidatorNode, key: keyOf(node), patch: { spec: patch } }];
}

/** Validators that the fleet no longer needs, highest ordinal first. */
export function surplus({ fleet, members }: FleetWorld): readonly FleetMember[] {
  const ordinal = ({ node }: FleetMember): number => ordinalOf(fleet.metadata.name, node.metadata.name) ?? -1;
  return members.filter(({ node }) => !isWanted(fleet, node)).sort((a, b) => ordinal(b) - ordinal(a));
}

/** After a time at zero, surplus validators are started too: they may hold the only copies of chunks, and still have a vote. */
function planShrink(world: FleetWorld): readonly Action[] {
  const isZero = world.fleet.spec.replicas === 0;
  const leaving = surplus(world).filter(
    ({ node }) => node.metadata.deletionTimestamp === undefined && (isZero || !isTemporary(node)),
  );
  const actions: Action[] = leaving
    .filter(({ node }) => !isRetired(world, node))
    .map(({ node }) => ({ do: 'apply', kind: ValidatorNode, object: retired(world, node) }));
  const [highest] = leaving;
  if (
    !isZero &&
    highest?.node.spec.cordon &&
    !mustStop(highest.node) &&
    isDrained(highest.node) &&
    !whyShrinkWaits(world)
  ) {
    actions.push(deletion(ValidatorNode, highest.node));
  }
  return actions;
}

/** Why the next surplus validator is not deleted, even if it is drained. */
export function whyShrinkWaits(world: FleetWorld): string | undefined {
  const highest = surplus(world).find(({ node }) => node.metadata.deletionTimestamp === undefined);
  return highest && servingBlocker(world, highest.node.metadata.name);
}

/** Drained, according to a status that is newer than the cordon. */
const isDrained = (node: ValidatorNode): boolean =>
  isTrue(node, NODE_CONDITIONS.Drained) && node.status?.observedGeneration === node.metadata.generation;

/** The value of {@link SCALED_TO_ZERO}; undefined if the fleet wants pods. */
const stopMarkOf = ({ fleet, rest }: FleetWorld): string | undefined =>
  fleet.spec.replicas === 0 ? (rest ?? 'true') : undefined;

function isRetired(world: FleetWorld, node: ValidatorNode): boolean {
  const { [SCALED_TO_ZERO]: mark, [CORDONED_BY_FLEET]: cordoned } = node.metadata.annotations ?? {};
  return mark === stopMarkOf(world) && (mark === undefined ? node.spec.cordon : cordoned === undefined);
}

/**
 * The validator, stopped if the fleet is at zero, and else cordoned. `cordon` of a stopped one is left to users, who ask for a drain with it.
 * All else is unchanged, so that its pod is not replaced.
 */
function retired(world: FleetWorld, node: Existing<ValidatorNode>): ValidatorNode {
  const { fleet } = world;
  const built = buildNode(fleet, ordinalOf(fleet.metadata.name, node.metadata.name) ?? 0);
  const { name, labels } = node.metadata;
  const { [SCALED_TO_ZERO]: _mark, [CORDONED_BY_FLEET]: _cordoned, ...others } = node.metadata.annotations ?? {};
  const mark = stopMarkOf(world);
  const annotations = {
    ...others,
    ...(mark === undefined ? { [CORDONED_BY_FLEET]: 'true' } : { [SCALED_TO_ZERO]: mark }),
  };
  const { paused, cordon, ...spec } = node.spec;
  return {
    ...built,
    metadata: { ...built.metadata, name, ...(labels === undefined ? {} : { labels }), annotations },
    spec: { ...spec, ...((mark === undefined || built.spec.cordon) && { cordon: true }) } as ValidatorNode['spec'],
  };
}
