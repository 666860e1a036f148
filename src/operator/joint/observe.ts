import { type JointNetwork, seatServiceName } from '../../api/index.ts';
import { type Existing, Pod, type ReconcileContext, Service } from '../../lib/kube/index.ts';
import { readAgreements, storedAgreements } from '../agreements/record.ts';
import type { Dependencies } from '../context/dependencies.ts';
import { Model, type Network, ValidatorNode } from '../kinds.ts';
import type { Authority } from '../network/authority-keeper.ts';
import { lookup } from '../watch/watched.ts';
import type { JointWorld, SeatsWorld, SeatWorld } from './world.ts';

/** Reads the world of a Network of several owners from the caches and the reports. */
export async function observe(
  context: ReconcileContext,
  deps: Pick<Dependencies, 'reports' | 'now'>,
  network: Existing<JointNetwork>,
  authority: Authority,
): Promise<JointWorld> {
  const { stores, key } = context;
  const { namespace, name } = key;
  const stored = storedAgreements(stores, namespace, name);
  const record = await readAgreements(stored, network, authority);
  return {
    ...(await observeSeats(context, deps, network)),
    ...{ network, stored, record, authority: authority.peerId },
    models: stores.of(Model).list(namespace),
    isListening: deps.reports.isListening(`${namespace}/${name}`),
  };
}

/** Reads the seats and validators of any Network. */
export async function observeSeats(
  { stores, client, key }: ReconcileContext,
  { reports, now }: Pick<Dependencies, 'reports' | 'now'>,
  network: Existing<Network>,
): Promise<SeatsWorld> {
  const { namespace, name } = key;
  const overlay = `${namespace}/${name}`;
  const seatOf = async (spec: SeatWorld['spec']): Promise<SeatWorld> => {
    const at = { namespace, name: seatServiceName(spec.node) };
    // Foreign Services are not in the cache.
    const service = spec.service && (stores.of(Service).get(at) ?? (await client.find(Service, at)));
    return { spec, service, node: stores.of(ValidatorNode).get({ namespace, name: spec.node }) };
  };
  return {
    network,
    seats: await Promise.all((network.spec.seats ?? []).map(seatOf)),
    now: now(),
    validators: lookup.nodesOf(stores, namespace, name).map((node) => ({
      node,
      pod: stores.of(Pod).get({ namespace, name: node.metadata.name }),
      received: reports.received(overlay, node.metadata.name),
    })),
    services: stores.of(Service).byOwner(network.metadata.uid),
  };
}
