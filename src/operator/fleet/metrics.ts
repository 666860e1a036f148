import { REGRESSIONS, type ValidatorFleetStatus } from '../../api/index.ts';
import type { ValidatorFleet } from '../kinds.ts';
import { type Gauges, set } from '../metrics/gauges.ts';
import { UNMET_HELP, unmetConditions } from '../metrics/unmet-conditions.ts';

const STATES = ['wanted', 'present', 'ready', 'updated'] as const;

/** Metrics of each fleet. */
export function fleetMetrics(gauges: Gauges) {
  const replicas = gauges.add({
    name: 'murmuration_fleet_replicas',
    formerly: 'murmuration_fleet_replicas_count',
    help: 'Validators of a fleet by state: wanted, present, ready, updated.',
    labels: ['namespace', 'fleet', 'state'],
  });
  const unmet = gauges.facts(
    { name: 'murmuration_fleet_unmet_condition', help: `Fleets' ${UNMET_HELP}` },
    ['namespace', 'fleet'],
    ['condition', 'reason'],
  );
  const regression = gauges.add({
    name: 'murmuration_fleet_upgrade_regression_bool',
    help: '1 if an upgrade of the fleet was paused or rolled back for this reason, else 0.',
    labels: ['namespace', 'fleet', 'reason'],
  });
  return {
    /** Called after each reconcile of a ValidatorFleet. */
    observeFleet({ metadata, spec }: ValidatorFleet, status: ValidatorFleetStatus): void {
      const labels = { namespace: metadata.namespace ?? '', fleet: metadata.name };
      replicas.set({ ...labels, state: 'wanted' }, spec.replicas);
      set(replicas, { ...labels, state: 'present' }, status.replicas);
      set(replicas, { ...labels, state: 'ready' }, status.readyReplicas);
      set(replicas, { ...labels, state: 'updated' }, status.updatedReplicas);
      unmet.set(labels, unmetConditions(status.conditions));
      const { phase, regression: seen } = status.upgrade ?? {};
      const isStopped = phase === 'Paused' || phase === 'RolledBack';
      for (const reason of REGRESSIONS) {
        regression.set({ ...labels, reason }, isStopped && seen?.reason === reason ? 1 : 0);
      }
    },
    /** Removes the series of a deleted fleet. */
    forgetFleet({ metadata }: ValidatorFleet): void {
      const labels = { namespace: metadata.namespace ?? '', fleet: metadata.name };
      unmet.set(labels, []);
      for (const state of STATES) replicas.remove({ ...labels, state });
      for (const reason of REGRESSIONS) regression.remove({ ...labels, reason });
    },
  };
}

export type FleetMetrics = ReturnType<typeof fleetMetrics>;
