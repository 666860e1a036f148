import { findCondition, LABELS, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import type { Pod } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { SCALED_TO_ZERO } from '../labels.ts';

/** Whether its fleet is scaled to zero. Its pod stops once it has handed its chunks over to validators that keep running. */
export const mustStop = ({ metadata }: Pick<ValidatorNode, 'metadata'>): boolean =>
  metadata.annotations?.[SCALED_TO_ZERO] !== undefined;

/** Whether its status says that it has no pod, because the validators that have a Model do not run. */
export function waitsForModel(node: Pick<ValidatorNode, 'status'>): boolean {
  const reason = findCondition(node, NODE_CONDITIONS.PodReady)?.reason;
  return reason === REASONS.WaitingForModel || reason === REASONS.FleetSuspended;
}

/** Whether it may have no pod, and its status says that the last one has certainly stopped. */
export const isStopped = (node: Pick<ValidatorNode, 'metadata' | 'status'>): boolean =>
  waitsForModel(node) ||
  (mustStop(node) && findCondition(node, NODE_CONDITIONS.PodReady)?.reason === REASONS.ScaledToZero);

/** Whether it is stopped only until a Model needs its fleet. */
export const isAsleep = ({ metadata }: Pick<ValidatorNode, 'metadata'>): boolean =>
  metadata.annotations?.[SCALED_TO_ZERO] === REASONS.Asleep;

/** Whether it is stopped until a user resumes its fleet. */
export const isSuspended = ({ metadata }: Pick<ValidatorNode, 'metadata'>): boolean =>
  metadata.annotations?.[SCALED_TO_ZERO] === REASONS.Suspended;

/** What has stopped it, as it reads after "The fleet is". */
export function stopText(node: Pick<ValidatorNode, 'metadata'>): string {
  if (isAsleep(node)) return 'asleep';
  return isSuspended(node) ? 'suspended' : 'scaled to zero';
}

/** Whether a network has validators, and all of them are stopped. */
export const areAllStopped = (nodes: readonly ValidatorNode[]): boolean => nodes.length > 0 && nodes.every(isStopped);

/**
 * The stopped validators that are left out of the charter, so that the others can form a quorum without them. None of them gets a
 * pod before a charter contains it again, so it cannot vote by an earlier one.
 *
 * The validators of a fleet leave and return together. Otherwise the last one to stop, or the first one to start, would become the
 * only voter. They do not wait for one that cannot be stopped without a user.
 */
export function withdrawn(
  validators: readonly { readonly node: ValidatorNode; readonly pod: Pod | undefined }[],
): ReadonlySet<ValidatorNode> {
  const stopped = new Set(validators.flatMap(({ node, pod }) => (pod === undefined && isStopped(node) ? [node] : [])));
  if (stopped.size === 0) return stopped;
  const active = new Set(validators.flatMap(({ node }) => (stopped.has(node) || isStuck(node) ? [] : [fleetOf(node)])));
  return new Set([...stopped].filter((node) => !active.has(fleetOf(node))));
}

const fleetOf = ({ metadata }: ValidatorNode): string | undefined => metadata.labels?.[LABELS.fleet];

/** Whether it should stop, but is paused or runs on a node that does not respond. */
const isStuck = (node: ValidatorNode): boolean =>
  mustStop(node) && (node.spec.paused || findCondition(node, NODE_CONDITIONS.PodReady)?.reason === REASONS.NodeLost);
