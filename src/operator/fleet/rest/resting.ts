/** Lets a fleet that is suspended or asleep look like one that is scaled to zero, so that it stops and starts in the same way. Pure. */
import { REASONS } from '../../../api/index.ts';
import type { Refusal } from '../../reconcile/refusal.ts';
import type { FleetWorld } from '../world.ts';
import { presentObligation } from './obligations.ts';

/** Only this copy has other `replicas`. Those of the stored fleet belong to GitOps or an autoscaler. */
export function withRest(world: FleetWorld): FleetWorld {
  const { fleet } = world;
  const rest = restOf(world);
  if (rest === undefined) return world;
  return {
    ...world,
    rest,
    replicasAtRest: fleet.spec.replicas,
    fleet: { ...fleet, spec: { ...fleet.spec, replicas: 0 } },
  };
}

function restOf(world: FleetWorld): FleetWorld['rest'] {
  const { spec, status } = world.fleet;
  if (spec.replicas === 0) return undefined;
  if (spec.suspend === true) return presentObligation(world) === undefined ? 'Suspended' : undefined;
  return spec.sleep !== undefined && status?.sleep?.phase === 'Asleep' ? 'Asleep' : undefined;
}

/** The refusal if a fleet keeps running although it is to be suspended. */
export function suspendRefusals(world: FleetWorld): readonly Refusal[] {
  const { metadata, spec } = world.fleet;
  const obligation = spec.suspend === true && spec.replicas > 0 ? presentObligation(world) : undefined;
  if (obligation === undefined) return [];
  const anyway = `kubectl scale vf ${metadata.name} -n ${metadata.namespace} --replicas 0`;
  const message = `${obligation} The fleet is suspended once that has ended. To stop it now, and bear the loss: ${anyway}`;
  return [{ reason: REASONS.SuspendRefused, message }];
}
