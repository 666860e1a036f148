/** Says what a Model is doing, and why. Commands, the web page and the operator's metrics all ask here. Pure. See ADR 131. */

import { compareNames } from '../../lib/base/index.ts';
import { type Condition, findCondition, isTrue, REASONS } from '../conditions.ts';
import { isServed } from '../model/code-serving.ts';
import { isTrained } from '../model/data.ts';
import type { Model } from '../model/model.ts';
import { selectable, serves, trains } from '../model/selectors.ts';
import type { ValidatorNode } from '../validator-node.ts';
import { absenceOf, OPERATOR_AWAY } from './heartbeat.ts';
import { blockingConditionsOf, needsAttention } from './problems.ts';

export const MODEL_PHASES = [
  /** The operator is away, so its status may be out of date. */
  'Unknown',
  /** It cannot train or answer as its spec asks, and somebody has to look at the cause. */
  'Blocked',
  /** It waits for something that usually passes, such as a pod that starts. */
  'Waiting',
  'Training',
  /** Its training has ended, for example at the target. */
  'Trained',
  /** It has nothing to train on, and answers requests. */
  'Serving',
  /** Its trainers, or the pods that answer, sleep until they are needed. */
  'Asleep',
  /** Its `spec.suspend` keeps it from being trained. */
  'Suspended',
  /** Its fleets are scaled to zero or suspended. */
  'ScaledToZero',
] as const;
export type ModelPhase = (typeof MODEL_PHASES)[number];

export interface ModelState {
  readonly phase: ModelPhase;
  /** That of the condition which explains the phase. */
  readonly reason: string;
  /** That of the same condition. If it is a validator's, it begins with that name, as in `flock-0: The pod is starting.` */
  readonly message: string;
}

type Subject = Pick<Model, 'metadata' | 'spec' | 'status'>;
type Member = Pick<ValidatorNode, 'metadata' | 'spec' | 'status'>;

/** Reasons of a Model that may only say that validators are missing. Those know why. */
const SYMPTOMS: ReadonlySet<string> = new Set([
  REASONS.Pending,
  REASONS.InProgress,
  REASONS.NoReports,
  REASONS.QuorumLost,
  REASONS.StageUnavailable,
]);

/** Reasons of condition Learning after the end of the training. */
const ENDINGS: ReadonlySet<string> = new Set([
  REASONS.TargetReached,
  REASONS.EarlyStopped,
  REASONS.EpochsCompleted,
  REASONS.RoundsCompleted,
  REASONS.PrivacyBudgetSpent,
]);

/** The phases that a user has asked for have the names of their reasons. */
const restOf = ({ reason }: Condition): ModelPhase | undefined =>
  [REASONS.Asleep, REASONS.Suspended, REASONS.ScaledToZero].find((one) => one === reason);

const UNSEEN: ModelState = {
  phase: 'Waiting',
  reason: REASONS.Pending,
  message: 'The operator has not seen the present spec yet. If this lasts, check that it runs: murmur doctor',
};

/**
 * Problems that stop neither training nor answers, such as a failed backup, do not change the state. `problemsOf` lists those.
 * @param nodes may include those of other networks and namespaces
 * @param now unix ms, by the clock of the API server
 */
export function modelStateOf(model: Subject, nodes: readonly Member[], now: number): ModelState {
  const unattended = unattendedStateOf([{ ...model, kind: 'Model' }], now);
  if (unattended !== undefined) return unattended;
  const [ready, serving, learning, replicated] = ['Ready', 'Serving', 'Learning', 'Replicated'].map((type) =>
    findCondition(model, type),
  );
  const isBehind = (model.status?.observedGeneration ?? Number.POSITIVE_INFINITY) < (model.metadata.generation ?? 0);
  if (ready === undefined || isBehind) return UNSEEN;
  const unmet = [ready, serving, learning].flatMap((one) => (one === undefined || one.status === 'True' ? [] : one));
  const [blocking] = blockingConditionsOf(model, now);
  const awaited = unmet.filter((one) => restOf(one) === undefined && !ENDINGS.has(one.reason));
  const obstacle = blocking ?? awaited[0];
  if (obstacle !== undefined) {
    const own = stateOf(blocking === undefined ? 'Waiting' : 'Blocked', obstacle);
    return SYMPTOMS.has(own.reason) ? explained(own, membersFor(obstacle, model, nodes), now) : own;
  }
  // A Model that is being trained while its servers sleep is not at rest.
  if (learning?.status === 'True') return stateOf('Training', learning);
  for (const condition of [serving, ready, learning, replicated].filter((one) => one !== undefined)) {
    const rest = restOf(condition);
    if (rest !== undefined) return stateOf(rest, condition);
  }
  if (learning !== undefined) return stateOf('Trained', learning);
  return stateOf(isTrained(model.spec) ? 'Training' : 'Serving', ready);
}

/** The state of whatever depends on these objects, while the operator does not update them. */
export function unattendedStateOf(...of: Parameters<typeof absenceOf>): ModelState | undefined {
  const absence = absenceOf(...of);
  return absence && { phase: 'Unknown', reason: OPERATOR_AWAY, message: absence.message };
}

const stateOf = (phase: ModelPhase, { reason, message }: Condition): ModelState => ({ phase, reason, message });

/** The validators and servers on which a condition of the Model depends. */
function membersFor({ type, reason }: Condition, model: Subject, nodes: readonly Member[]): readonly Member[] {
  const { metadata, spec } = model;
  const needsTrainers = type !== 'Serving' || spec.pipeline !== undefined;
  const needsServers = type !== 'Learning' && reason !== REASONS.QuorumLost && isServed(model);
  return nodes
    .filter((node) => node.metadata.namespace === metadata.namespace && node.spec.network === spec.network)
    .filter(
      (node) => (needsTrainers && trains(selectable(node), spec)) || (needsServers && serves(selectable(node), spec)),
    )
    .sort((a, b) => compareNames(a.metadata.name, b.metadata.name));
}

/** Replaces a symptom by the cause that a member gives. */
function explained(symptom: ModelState, members: readonly Member[], now: number): ModelState {
  // While some are ready, a Model that is merely loading may well do without the others.
  if (
    symptom.phase === 'Waiting' &&
    symptom.reason !== REASONS.QuorumLost &&
    members.some((one) => isTrue(one, 'Ready'))
  )
    return symptom;
  const cause = whyUnready(members, now);
  if (cause === undefined || cause.phase === 'ScaledToZero') return symptom;
  return symptom.phase === 'Blocked' ? { ...cause, phase: 'Blocked' } : cause;
}

/** What these validators mean for a Model that needs them: the most telling cause among those that are not ready. */
export function whyUnready(nodes: readonly Member[], now: number): ModelState | undefined {
  const causes = nodes.flatMap((node) => {
    const ready = findCondition(node, 'Ready');
    if (ready === undefined || ready.status === 'True') return [];
    const phase = restOf(ready) ?? (needsAttention(node, ready, now) ? 'Blocked' : 'Waiting');
    return stateOf(phase, { ...ready, message: `${node.metadata.name}: ${ready.message}` });
  });
  return causes.sort((a, b) => rankOf(a) - rankOf(b))[0];
}

function rankOf({ phase, reason }: ModelState): number {
  if (phase === 'ScaledToZero') return 4;
  // A validator without peers usually suffers from the fault of another one.
  if (reason === REASONS.NoPeers || reason === REASONS.NoReports) return 3;
  if (phase === 'Blocked') return 0;
  return SYMPTOMS.has(reason) ? 2 : 1;
}
