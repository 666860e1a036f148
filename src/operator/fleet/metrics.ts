import { REGRESSIONS, type ValidatorFleetStatus } from '../../api/index.ts';
import type { ValidatorFleet } from '../kinds.ts';
import { type Gauges, set } from '../metrics/gauges.ts';
import { UNMET_HELP, unmetConditions } from '../metrics/unmet-conditions.ts';

const STATES = ['wanted', 'present', 'ready', 'updated'] as const;

/** Metrics of fleets, and of the networks that they are in. */
export function fleetMetrics(gauges: Gauges) {
  const ofNetwork = gauges.with(['namespace', 'network']);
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
  const charterSeq = ofNetwork('murmuration_charter_seq', 'Number of the current charter.');
  const members = gauges.add({
    name: 'murmuration_charter_members',
    formerly: 'murmuration_charter_members_count',
    help: 'Number of members in the current charter.',
    labels: ['namespace', 'network'],
  });
  const atZero = ofNetwork(
    'murmuration_network_scaled_to_zero_bool',
    '1 if all validators of the network are stopped because their fleets are scaled to zero, else 0.',
  );
  const shardsAtZero = gauges.facts(
    {
      name: 'murmuration_shard_scaled_to_zero_bool',
      help: '1 for each shard of a network that is scaled to zero. Absent for other shards.',
    },
    ['namespace', 'network'],
    ['shard'],
  );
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
    /** Called after each reconcile of a network. */
    observeNetwork(namespace: string, network: string, seq: number, count: number): void {
      charterSeq.set({ namespace, network }, seq);
      members.set({ namespace, network }, count);
    },
    /** Called after each reconcile of a network. @param shards names of its shards if it is scaled to zero, else undefined */
    observeScaledToZero(namespace: string, network: string, shards: readonly string[] | undefined): void {
      atZero.set({ namespace, network }, shards === undefined ? 0 : 1);
      shardsAtZero.set(
        { namespace, network },
        (shards ?? []).map((shard) => ({ shard })),
      );
    },
    /** Removes the series of a network without validators and models. */
    forgetNetwork(namespace: string, network: string): void {
      for (const one of [charterSeq, members, atZero]) one.remove({ namespace, network });
      shardsAtZero.set({ namespace, network }, []);
    },
  };
}
