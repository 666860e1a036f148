/** Keeps a Model until the results of its enlisted workers are examined, since validators need it for that. Pure. See ADR 89. */
import { ANNOTATIONS, VERDICTS_FINALIZER } from '../../api/index.ts';
import { Model } from '../kinds.ts';
import { awaitsVerdicts, isWaitSkipped } from '../objects/waits.ts';
import { type Action, finalizerChange } from '../reconcile/action.ts';
import type { WorkersWorld } from './world.ts';

const hasDeposits = ({ chartered }: WorkersWorld): boolean =>
  chartered?.workers?.some(({ deposit }) => deposit !== undefined) === true;

/** The validators that may still have a result to examine. */
function awaitedHosts(world: WorkersWorld): readonly string[] {
  const isOver = world.chartered !== undefined && !hasDeposits(world);
  return world.hosts
    .filter(({ isReporting, hasCharter, verdicts }) => !(isOver && isReporting && hasCharter && !verdicts?.pending))
    .map(({ node }) => node)
    .sort();
}

export function planFinalizer(world: WorkersWorld, isNamespaceEnding: boolean): readonly Action[] {
  const { model } = world;
  const isSkipped = isNamespaceEnding || isWaitSkipped(model);
  const isNeeded = (hasDeposits(world) || awaitsVerdicts(model)) && awaitedHosts(world).length > 0;
  return finalizerChange(Model, model, VERDICTS_FINALIZER, isNeeded && !isSkipped);
}

/** Why a deleted Model is still there. */
export function whyNotDeleted(world: WorkersWorld): string | undefined {
  const { name, namespace, uid, deletionTimestamp } = world.model.metadata;
  const hosts = awaitedHosts(world).slice(0, 8);
  if (deletionTimestamp === undefined || !awaitsVerdicts(world.model) || hosts.length === 0) return undefined;
  return (
    `The Model is deleted once these validators have examined the last results of its workers: ${hosts.join(', ')}. ` +
    `To delete it now, which pardons any forger: kubectl annotate mdl ${name} -n ${namespace} ${ANNOTATIONS.skipWait}=${uid}`
  );
}
