import type { Gauges } from '../metrics/gauges.ts';

/** Metrics of each network and its charter. */
export function networkMetrics(gauges: Gauges) {
  const ofNetwork = gauges.with(['namespace', 'network']);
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

export type NetworkMetrics = ReturnType<typeof networkMetrics>;
