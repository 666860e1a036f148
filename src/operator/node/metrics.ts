import { isServer, isTrue, type ValidatorNodeStatus } from '../../api/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { type Gauges, SeriesSets, type Show, set } from '../metrics/gauges.ts';
import { UNMET_HELP, unmetConditions } from '../metrics/unmet-conditions.ts';
import { isStopped } from '../objects/stopped.ts';
import { isFresh, type ReceivedReport } from '../reports/received-report.ts';

export const OF_NODE = ['namespace', 'network', 'validator'] as const;

/** Shows the series that a feature has for a validator. */
export type NodeSeries = (
  show: Show,
  labels: Record<(typeof OF_NODE)[number], string>,
  status: ValidatorNodeStatus,
) => void;

/** Parts of a reputation, as label values. */
const PARTS = ['score', 'storage', 'learning', 'interactions'] as const;
const CHUNKS = ['assigned', 'held'] as const;
const DISK = ['used', 'free'] as const;

const numberOf = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));

/** Metrics of each validator. */
export function nodeMetrics(gauges: Gauges) {
  const ofNode = gauges.with(OF_NODE);
  const reputation = gauges.add({
    name: 'murmuration_validator_reputation_ratio',
    help: 'Reputation of a validator by part (score, storage, learning, interactions), 0 to 1: median of the ratings by others.',
    labels: [...OF_NODE, 'part'],
  });
  const stake = ofNode('murmuration_validator_stake', 'Stake of the validator.');
  const factor = ofNode(
    'murmuration_validator_voting_factor_ratio',
    'How much the reputation of the validator lets its stake count, 0.25 to 1.',
  );
  const votingWeight = ofNode(
    'murmuration_validator_voting_weight',
    'Stake of the validator in the voting set, times its factor. A version needs more than half of the sum.',
  );
  const ready = ofNode('murmuration_validator_ready_bool', '1 if the validator is Ready, else 0.');
  const unmet = gauges.facts(
    { name: 'murmuration_validator_unmet_condition', help: `Validators' ${UNMET_HELP}` },
    OF_NODE,
    ['condition', 'reason'],
  );
  const info = gauges.facts(
    {
      name: 'murmuration_validator_info',
      help: 'Always 1. Labels: version (release, from the tag of the image), backend that it trains with, and machine that it runs on.',
    },
    OF_NODE,
    ['version', 'backend', 'machine'],
  );
  const doubleVote = ofNode(
    'murmuration_validator_double_vote_bool',
    "1 if there is evidence that the validator's stake key has voted for two versions of one height, else 0.",
  );
  const convicted = gauges.facts(
    {
      name: 'murmuration_validator_convicted_bool',
      help: 'Present, with the value 1, if the validator is convicted of anything but a DoubleVote.',
    },
    OF_NODE,
    ['reason'],
  );
  const peers = gauges.add({
    name: 'murmuration_validator_peers',
    formerly: 'murmuration_validator_peers_count',
    help: 'Number of peers that the validator is connected to.',
    labels: OF_NODE,
  });
  const chunks = gauges.add({
    name: 'murmuration_validator_chunks',
    formerly: 'murmuration_validator_chunks_count',
    help: 'Chunks of a validator by state: assigned or held.',
    labels: [...OF_NODE, 'state'],
  });
  const disk = gauges.add({
    name: 'murmuration_validator_disk_bytes',
    help: "Space for chunks on the validator's volume, by state: used or free.",
    labels: [...OF_NODE, 'state'],
  });
  const reportedAt = ofNode(
    'murmuration_validator_report_timestamp_seconds',
    'Unix time of the last report that the operator received from the validator.',
  );
  const ofFeatures: NodeSeries[] = [];
  const series = new SeriesSets();

  /** Removes the series of a validator that is deleted, or stopped because its fleet is scaled to zero. */
  const forgetNode = (namespace: string, network: string, validator: string): void => {
    const labels = { namespace, network, validator };
    for (const one of [stake, factor, votingWeight, ready, doubleVote, peers, reportedAt]) one.remove(labels);
    for (const one of [unmet, info, convicted]) one.set(labels, []);
    for (const state of CHUNKS) chunks.remove({ ...labels, state });
    series.replace(`${namespace}/${validator}`);
    for (const state of DISK) disk.remove({ ...labels, state });
    for (const part of PARTS) reputation.remove({ ...labels, part });
  };

  return {
    /** Called after each reconcile of a ValidatorNode. */
    observeNode({ metadata, spec }: ValidatorNode, status: ValidatorNodeStatus): void {
      const { namespace = '', name, deletionTimestamp } = metadata;
      if (deletionTimestamp !== undefined || isStopped({ metadata, status })) {
        forgetNode(namespace, spec.network, name);
        return;
      }
      const labels = { namespace, network: spec.network, validator: name };
      ready.set(labels, isTrue({ status }, 'Ready') ? 1 : 0);
      stake.set(labels, isServer({ spec }) ? 0 : spec.stake.amount);
      set(factor, labels, numberOf(status.stake?.factor));
      set(votingWeight, labels, numberOf(status.stake?.votingWeight));
      unmet.set(labels, unmetConditions(status.conditions));
      const { version = '', backend = '', nodeName: machine = '' } = status;
      info.set(labels, [{ version, backend, machine }]);
      doubleVote.set(labels, status.evidence === undefined ? 0 : 1);
      convicted.set(labels, status.conviction === undefined ? [] : [{ reason: status.conviction.reason }]);
      const show = series.replace(`${namespace}/${name}`);
      for (const showMore of ofFeatures) showMore(show, labels, status);
      for (const state of CHUNKS) set(chunks, { ...labels, state }, status.chunks?.[state]);
    },
    /** Called for each validator that has reported, before the metrics are returned. @param now unix ms */
    observeReport({ metadata, spec, status }: ValidatorNode, received: ReceivedReport, now: number): void {
      if (metadata.deletionTimestamp !== undefined || isStopped({ metadata, status })) return;
      const labels = { namespace: metadata.namespace ?? '', network: spec.network, validator: metadata.name };
      peers.set(labels, isFresh(received, now) ? received.report.peers : 0);
      reportedAt.set(labels, received.at / 1000);
      disk.set({ ...labels, state: 'used' }, received.report.disk.usedBytes);
      disk.set({ ...labels, state: 'free' }, received.report.disk.freeBytes);
      for (const part of PARTS) set(reputation, { ...labels, part }, received.reputation?.[part]);
    },
    forgetNode,
    addNodeSeries: (more: NodeSeries): void => void ofFeatures.push(more),
  };
}

export type NodeMetrics = ReturnType<typeof nodeMetrics>;
