/** Reads the progress of a drain from a validator's conditions. Pure. */
import { findCondition, NODE_CONDITIONS, REASONS, type ValidatorNode } from '../../api/index.ts';

/** One validator that is drained. */
export interface DrainState {
  readonly namespace: string;
  readonly name: string;
  /** stuck: no other validator can take its chunks, and a user has to act. */
  readonly phase: 'waiting' | 'drained' | 'stuck';
  readonly message: string;
}

/** Reasons that only a user can end. A cordoned validator has `Reconciled` while its fleet is scaled to zero. */
const STUCK: ReadonlySet<string> = new Set([
  REASONS.UnderReplicated,
  REASONS.CapacityExceeded,
  REASONS.FleetSuspended,
  REASONS.Reconciled,
]);

export function drainState(node: ValidatorNode): DrainState {
  const { name, namespace = '', generation } = node.metadata;
  const condition = findCondition(node, NODE_CONDITIONS.Drained);
  // A status from before the drain says nothing about it.
  const isCurrent = node.spec.cordon && node.status?.observedGeneration === generation;
  if (node.spec.paused) {
    const message = `The operator does nothing for it while spec.paused is true.`;
    return { namespace, name, phase: 'stuck', message };
  }
  if (condition === undefined || !isCurrent) {
    return { namespace, name, phase: 'waiting', message: 'Waiting for the operator.' };
  }
  const { status, reason, message } = condition;
  const phase = status === 'True' ? 'drained' : STUCK.has(reason) ? 'stuck' : 'waiting';
  return { namespace, name, phase, message };
}
