/**
 * Keeps a validator from starting while a Model is only on the volumes of others that are away. It would train from the beginning, or from
 * an old checkpoint, and certify other weights under the numbers of existing versions. Pure. See ADR 129.
 */
import { isServer, isTrained, LABELS, REASONS, selectable, trains } from '../../api/index.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import { hasRun, isAway, restOf, resumeText } from '../objects/rest.ts';
import { isSuspended, mustStop } from '../objects/stopped.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';

/**
 * Condition PodReady of a validator that must not have a pod yet; undefined if it may.
 * @param validators all of its network. Expensive
 */
export function modelAtRest(
  node: ValidatorNode,
  models: readonly Model[],
  validators: () => readonly ValidatorNode[],
): DesiredCondition | undefined {
  if (isServer(node) || mustStop(node) || isRunning(node)) return undefined;
  for (const model of models) {
    const version = model.status?.version;
    if (version === undefined || !isTrained(model.spec)) continue;
    const isTrainer = (one: ValidatorNode): boolean => trains(selectable(one), model.spec);
    const peers = isTrainer(node) ? validators().filter(isTrainer) : validators();
    if (peers.some(isRunning)) continue;
    const keepers = keepersOf(peers, Date.parse(version.certifiedAt));
    const keeper = keepers.find((one) => !isSuspended(one)) ?? keepers[0];
    if (keeper === undefined || keepers.some((one) => startsWith(node, one))) continue;
    const waiting = `The pod starts when ${keeper.metadata.name} runs again, whose volume has Model ${model.metadata.name}.`;
    return isSuspended(keeper)
      ? falseCondition('PodReady', REASONS.FleetSuspended, `${waiting} ${resumeText(keeper)}`)
      : falseCondition('PodReady', REASONS.WaitingForModel, waiting);
  }
  return undefined;
}

const isRunning = (node: ValidatorNode): boolean => hasRun(node) && restOf(node) === undefined;

/**
 * The validators that are away, and whose fleets still ran when the newest version was certified. That time may be from another clock, so
 * the fleet that stopped last always counts. A fleet thus waits only for one that stopped later, and two never wait for each other.
 */
function keepersOf(validators: readonly ValidatorNode[], certifiedAt: number): readonly ValidatorNode[] {
  const away = validators.filter((one) => hasRun(one) && isAway(one));
  const ranUntil = (one: ValidatorNode): number => Date.parse(restOf(one)?.ranUntil ?? '');
  const since = Math.min(certifiedAt, Math.max(...away.map(ranUntil)));
  const fleets = new Set(away.filter((one) => ranUntil(one) >= since).map(fleetOf));
  return away.filter((one) => fleets.has(fleetOf(one)));
}

/** Kueue admits the pods of a fleet together, so there a new one cannot wait for the others. A deleted one is admitted alone. */
const startsWith = (node: ValidatorNode, keeper: ValidatorNode): boolean =>
  fleetOf(node) === fleetOf(keeper) &&
  (hasRun(node) || (node.spec.queue !== undefined && keeper.metadata.deletionTimestamp === undefined));

const fleetOf = ({ metadata }: ValidatorNode): string | undefined => metadata.labels?.[LABELS.fleet];
