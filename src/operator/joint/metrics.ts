import { type NetworkStatus, parseMetrics } from '../../api/index.ts';
import { chainMetrics } from '../chain/metrics.ts';
import type { Network } from '../kinds.ts';
import { type Gauges, SeriesSets } from '../metrics/gauges.ts';
import { UNMET_HELP, unmetConditions } from '../metrics/unmet-conditions.ts';
import type { OwnerState } from './owners.ts';

const NETWORK = ['namespace', 'network'] as const;
const OWNER = [...NETWORK, 'owner'] as const;

/** Metrics of Networks: their agreements, owners and chains. */
export function jointMetrics(gauges: Gauges) {
  const ofNetwork = gauges.with(NETWORK);
  const unmet = gauges.facts(
    { name: 'murmuration_network_unmet_condition', help: `Networks' ${UNMET_HELP}` },
    NETWORK,
    ['condition', 'reason'],
  );
  const number = ofNetwork('murmuration_agreement_seq', 'Number of the agreement in force in a joint network.');
  const pending = ofNetwork('murmuration_agreements_pending', 'Number of agreements that lack signatures.');
  const seats = gauges.add({
    name: 'murmuration_owner_seats',
    help: 'Seats of an owner by state: agreed, or connected to ours. Our own count as connected while they report.',
    labels: [...OWNER, 'state'],
  });
  const reachable = gauges.add({
    name: 'murmuration_owner_reachable_bool',
    help: '1 if our seats hear from another owner, directly or through others, else 0. Absent for blocked owners.',
    labels: OWNER,
  });
  const contact = gauges.add({
    name: 'murmuration_owner_last_contact_timestamp_seconds',
    help: 'Unix time at which our seats last heard from another owner.',
    labels: OWNER,
  });
  const measured = gauges.add({
    name: 'murmuration_owner_test_metric',
    help: 'Metrics of weights in training that an owner reports on its own test rows, by metric and training: joint or alone.',
    labels: [...OWNER, 'model', 'metric', 'training'],
  });
  const ofBest = gauges.add({
    name: 'murmuration_owner_best_version_metric',
    help: 'Metrics of its best certified version that an owner reports on its own test rows.',
    labels: [...OWNER, 'model', 'metric'],
  });
  const showChain = chainMetrics(gauges);
  const series = new SeriesSets();

  return {
    /** Called after each reconcile of a Network. */
    observeJoint({ metadata }: Network, status: NetworkStatus, owners: readonly OwnerState[]): void {
      const of = { namespace: metadata.namespace ?? '', network: metadata.name };
      const show = series.replace(`${of.namespace}/${of.network}`);
      if (status.chain !== undefined) showChain(show, of, status.chain);
      unmet.set(of, unmetConditions(status.conditions));
      show(number, of, status.agreement?.number);
      show(pending, of, status.pendingCount);
      for (const { status: owner, isOurs, isHeard, lastContact } of owners) {
        const labels = { ...of, owner: owner.name };
        show(seats, { ...labels, state: 'agreed' }, owner.seats);
        show(seats, { ...labels, state: 'connected' }, owner.connected);
        show(reachable, labels, isOurs || owner.blocked ? undefined : Number(isHeard));
        show(contact, labels, lastContact && Math.floor(lastContact / 1000));
        for (const { name: model, metrics, alone, bestVersion } of owner.models) {
          for (const [metric, value] of Object.entries(parseMetrics(bestVersion?.metrics)))
            show(ofBest, { ...labels, model, metric }, value);
          for (const [training, texts] of [
            ['joint', metrics],
            ['alone', alone],
          ] as const) {
            for (const [metric, value] of Object.entries(parseMetrics(texts)))
              show(measured, { ...labels, model, metric, training }, value);
          }
        }
      }
    },
    /** Removes the series of a deleted Network. */
    forgetJoint(namespace: string, network: string): void {
      series.replace(`${namespace}/${network}`);
      unmet.set({ namespace, network }, []);
    },
  };
}
