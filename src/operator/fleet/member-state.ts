import { isTrue, LABELS, NODE_CONDITIONS, ordinalOf } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import type { Existing } from '../../lib/kube/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { CORDONED_BY_FLEET, REPLACE_POD, REVISION, TEMPORARY } from '../labels.ts';
import { isTemporary } from '../objects/ordinals.ts';
import { isPodReady, podHashOf } from '../objects/pod.ts';
import { mustStop } from '../objects/stopped.ts';
import { buildNode, templateHash } from './children/node.ts';
import type { Revision } from './upgrade/revision.ts';
import type { FleetMember, FleetWorld } from './world.ts';

/** How far a validator is from what it should run, and whether it works. */
export interface MemberState {
  readonly node: Existing<ValidatorNode>;
  readonly pod: FleetMember['pod'];
  readonly ordinal: number;
  /** What it should run now. During an update this can be an earlier revision than that of the spec. */
  readonly revision: Revision;
  /** The ValidatorNode of that revision, with the permission to replace its pod. */
  readonly wanted: ValidatorNode;
  /** Its spec, labels and permission are up to date. */
  readonly current: boolean;
  /** Its pod is up to date. */
  readonly isPodUpdated: boolean;
  /** Its pod is ready. */
  readonly up: boolean;
  /** It is Ready with its current spec, and holds all its chunks. */
  readonly available: boolean;
}

const annotated = (node: ValidatorNode, annotation: string, value: string): ValidatorNode => ({
  ...node,
  metadata: { ...node.metadata, annotations: { ...node.metadata.annotations, [annotation]: value } },
});

export const asTemporary = (node: ValidatorNode): ValidatorNode => annotated(node, TEMPORARY, 'true');

/** A revision, and the fleet as if its template asked for it. */
export interface Goal {
  readonly revision: Revision;
  readonly fleet: ValidatorFleet;
}

interface Wanted {
  readonly object: ValidatorNode;
  /** Hash of the pod that it would get now; undefined while there is no authority key. */
  readonly hash: string | undefined;
}

/**
 * The ValidatorNode with this ordinal, with the permission to replace its pod.
 * @param permission the present one, which is not revoked while the desired pod is unknown
 */
export function wantedNode(
  { podHash }: Pick<FleetWorld, 'podHash'>,
  ordinal: number,
  { revision, fleet }: Goal,
  permission?: string,
): Wanted {
  const built = annotated(buildNode(fleet, ordinal), REVISION, revision.hash);
  const hash = podHash(built, fleet);
  const permitted = hash ?? permission;
  return { hash, object: permitted === undefined ? built : annotated(built, REPLACE_POD, permitted) };
}

/** Compares a validator with what it should run. */
export function stateOf(world: Pick<FleetWorld, 'podHash'>, { node, pod }: FleetMember, goal: Goal): MemberState {
  const { fleet, revision } = goal;
  const ordinal = ordinalOf(fleet.metadata.name, node.metadata.name) ?? 0;
  const { labels, annotations } = node.metadata;
  const { object, hash } = wantedNode(world, ordinal, goal, annotations?.[REPLACE_POD]);
  const wanted = isTemporary(node) ? asTemporary(object) : object;
  const current =
    labels?.[LABELS.templateHash] === templateHash(fleet) &&
    annotations?.[REVISION] === revision.hash &&
    isAsTemplate(fleet, node, wanted) &&
    annotations?.[CORDONED_BY_FLEET] === undefined &&
    !mustStop(node) &&
    (hash === undefined || annotations?.[REPLACE_POD] === hash);
  const isPodUpdated = hash === undefined || (pod !== undefined && podHashOf(pod) === hash);
  const up = isPodReady(pod);
  return {
    node,
    pod,
    ordinal,
    revision,
    wanted,
    current,
    isPodUpdated,
    up,
    available: up && isHealthy(node) && (!current || isPodUpdated),
  };
}

const compared = new WeakMap<object, WeakMap<object, boolean>>();

/** Whether the spec is as in the template. Equal specs in the cache are the same object, so each is compared only once. */
function isAsTemplate(fleet: ValidatorFleet, { spec }: ValidatorNode, wanted: ValidatorNode): boolean {
  const ofSpec = compared.get(spec) ?? new WeakMap<object, boolean>();
  compared.set(spec, ofSpec);
  const is = ofSpec.get(fleet.spec.template) ?? deepEqual(spec, withOwnSwitches(spec, wanted.spec));
  ofSpec.set(fleet.spec.template, is);
  return is;
}

/** Users can cordon and pause a single validator, unless the template sets these fields. */
export const withOwnSwitches = (
  present: ValidatorNode['spec'],
  wanted: ValidatorNode['spec'],
): ValidatorNode['spec'] => ({
  ...wanted,
  cordon: wanted.cordon ?? present.cordon,
  paused: wanted.paused ?? present.paused,
});

function isHealthy(node: ValidatorNode): boolean {
  return (
    isTrue(node, NODE_CONDITIONS.Ready) &&
    isTrue(node, NODE_CONDITIONS.ShardsHeld) &&
    node.status?.observedGeneration === node.metadata.generation
  );
}
