/** Sums up a namespace in one word. `murmur status` and the web page both ask here. Pure. See ADR 131. */
import { findCondition, isTrue, REASONS } from '../conditions.ts';
import type { Model } from '../model/model.ts';
import { type ValidatorFleet, wantedReplicasOf } from '../validator-fleet.ts';
import type { ValidatorNode } from '../validator-node.ts';
import type { Absence } from './heartbeat.ts';
import { type ModelPhase, modelStateOf } from './model-state.ts';
import { absenceIn, type Problem, problemsOf, type Resources } from './problems.ts';

/** The first that applies to any Model or validator is that of the namespace. */
export type NamespaceVerdict =
  /** There are no objects. */
  | 'empty'
  /** Somebody has to act, or the operator is away. */
  | 'troubled'
  /** A Model is being trained, and has not reached a target. */
  | 'learning'
  /** A Model or a validator waits for something that usually passes, or there is no Model yet. */
  | 'starting'
  /** No Model has data, and all are ready. */
  | 'serving'
  /** There are targets, and all are reached. */
  | 'converged'
  /** All Models are asleep, suspended or without validators on purpose. */
  | 'stopped'
  /** Training has ended without a target, or below it. */
  | 'trained';

export interface Assessment {
  readonly verdict: NamespaceVerdict;
  readonly problems: readonly Problem[];
  /** Set while the operator is away. That is the first problem too. */
  readonly absence: Absence | undefined;
}

interface Listed extends Resources {
  readonly fleets: readonly ValidatorFleet[];
}

const AT_REST: readonly ModelPhase[] = ['Asleep', 'Suspended', 'ScaledToZero'];

/** Reasons for which a validator is not ready on purpose. */
const EXCUSES: readonly (string | undefined)[] = [
  REASONS.ScaledToZero,
  REASONS.Asleep,
  REASONS.Suspended,
  REASONS.WaitingForModel,
  REASONS.Paused,
  REASONS.Draining,
  REASONS.Drained,
  REASONS.Deleting,
];

/** @param now unix ms, by the clock of the API server */
export function assess(listed: Listed, now: number): Assessment {
  const problems = problemsOf(listed, now);
  return {
    verdict: problems.length > 0 ? 'troubled' : verdictOf(listed, now),
    problems,
    absence: absenceIn(listed, now),
  };
}

function verdictOf({ models, nodes, fleets, networks = [] }: Listed, now: number): NamespaceVerdict {
  if (models.length + nodes.length + fleets.length + networks.length === 0) return 'empty';
  const all = models.map((model) => ({
    phase: modelStateOf(model, nodes, now).phase,
    hasTarget: model.spec.learning.target !== undefined,
    isConverged: isConverged(model),
  }));
  if (all.some(({ phase }) => phase === 'Blocked')) return 'troubled';
  if (all.some(({ phase, isConverged }) => phase === 'Training' && !isConverged)) return 'learning';
  const wanted = fleets.reduce((sum, fleet) => sum + wantedReplicasOf(fleet), 0);
  if (all.some(({ phase }) => phase === 'Waiting') || nodes.some(isAwaited) || nodes.length < wanted) return 'starting';
  if (all.length === 0) return fleets.length > 0 && wanted === 0 ? 'stopped' : 'starting';
  if (all.every(({ phase }) => phase === 'Serving')) return 'serving';
  const aimed = all.filter(({ hasTarget }) => hasTarget);
  if (aimed.length > 0 && aimed.every(({ isConverged }) => isConverged)) return 'converged';
  return all.every(({ phase }) => AT_REST.includes(phase)) ? 'stopped' : 'trained';
}

const isAwaited = (node: ValidatorNode): boolean =>
  !isTrue(node, 'Ready') && !EXCUSES.includes(findCondition(node, 'Ready')?.reason);

/** Until the operator has seen a changed spec, the status is about the earlier target. */
export const isConverged = (model: Model): boolean =>
  isTrue(model, 'Converged') &&
  (model.status?.observedGeneration ?? Number.POSITIVE_INFINITY) >= (model.metadata.generation ?? 0);
