/** Chooses the host of a Model's workers, points their Service at it, and records who was dropped. Pure. */
import { LABELS, type ModelWorkers, PORTS, workersServiceName } from '../../api/index.ts';
import { compareNames } from '../../lib/base/index.ts';
import { ConfigMap, controllerOf, difference, ownerReference, Service } from '../../lib/kube/index.ts';
import { peerIdSuffix } from '../../network/overlay/index.ts';
import { managed, validatorsOf } from '../labels.ts';
import { isRestored } from '../model/plan.ts';
import { SETTINGS, settingsOf } from '../model/service.ts';
import { type Action, adoption, deletion } from '../reconcile/action.ts';
import { digestOf } from '../reconcile/digest.ts';
import { isExpired } from './entries.ts';
import type { Host, WorkersWorld } from './world.ts';

const WHY_DROPPED: Readonly<Record<string, string>> = {
  replay: 'a result differed from its replay',
  malformed: 'a result was malformed',
};

export const planWorkers = (world: WorkersWorld): readonly Action[] => [
  ...planService(world),
  ...planDrops(world),
  ...planRevocations(world),
];

/**
 * All workers get one host, so that their results form one mean and one address is enough. Among the healthy validators, it is
 * the one that most invitations name: they know neither newer validators nor rotated keys. In a tie, the host stays.
 */
export function chooseHost({ hosts, entries, service, listening, now }: WorkersWorld): Host | undefined {
  const valid = entries.filter((entry) => entry.dropped === undefined && !isExpired(entry, now));
  const merits: readonly ((host: Host) => number | boolean)[] = [
    ({ isReady }) => isReady,
    ({ isReporting }) => isReporting || !listening,
    ({ failure }) => failure === undefined,
    ({ report }) => report?.problem === undefined,
    ({ peerId }) => valid.filter((entry) => entry.hosts.includes(peerId)).length,
    ({ node }) => node === service?.spec?.selector?.[LABELS.node],
  ];
  const best = merits.reduce((left, merit) => {
    const most = Math.max(...left.map((host) => Number(merit(host))));
    return left.filter((host) => Number(merit(host)) === most);
  }, hosts);
  return best.toSorted((a, b) => compareNames(a.node, b.node))[0];
}

export const isServiceForeign = ({ service, model }: WorkersWorld): boolean =>
  service !== undefined && controllerOf(service)?.uid !== model.metadata.uid && !isRestored(service, model);

function planService(world: WorkersWorld): readonly Action[] {
  const { model, service } = world;
  const { workers } = model.spec.learning;
  if (isServiceForeign(world) || service?.metadata.deletionTimestamp !== undefined) return [];
  if (workers === undefined) return service === undefined ? [] : [deletion(Service, service)];
  if (service !== undefined && isRestored(service, model)) return [adoption(Service, service, model)];
  // The Service outlasts its hosts, since invitations have its address.
  const node = chooseHost(world)?.node ?? service?.spec?.selector?.[LABELS.node];
  if (node === undefined) return [];
  const object = buildService(model, workers, node);
  const isSame = service && difference(object, service) === undefined && settingsOf(object) === settingsOf(service);
  return isSame ? [] : [{ do: 'apply', kind: Service, object }];
}

function buildService(model: WorkersWorld['model'], { service }: ModelWorkers, node: string): Service {
  const { name, namespace = '' } = model.metadata;
  const { network } = model.spec;
  const { type = 'ClusterIP', nodePort, annotations } = service ?? {};
  const port = PORTS.workers;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: workersServiceName(name),
      namespace,
      labels: { ...managed, [LABELS.model]: name, [LABELS.network]: network },
      annotations: { ...annotations, [SETTINGS]: digestOf(service ?? {}) },
      ownerReferences: [ownerReference(model)],
    },
    spec: {
      type,
      selector: { ...validatorsOf(network), [LABELS.node]: node },
      // By number, since a named port would replace the pods.
      ports: [{ name: 'workers', port, targetPort: port, protocol: 'TCP', ...(nodePort && { nodePort }) }],
    },
  };
}

/** Why one of these hosts has dropped a peer, if one has. */
export function dropsOf(hosts: readonly Host[]): (peerId: string) => string | undefined {
  const reports = hosts.flatMap(({ report }) => report ?? []);
  const keys = new Set(reports.flatMap(({ dropped }) => dropped));
  return (peerId) => {
    if (!keys.has(peerIdSuffix(peerId))) return undefined;
    const found = reports
      .flatMap(({ peers }) => peers)
      .find(({ key, reason }) => reason && key === peerIdSuffix(peerId));
    return WHY_DROPPED[found?.reason ?? ''] ?? 'a result failed a check';
  };
}

/** Notice is final, so the ConfigMap that asked for it can go. */
const planRevocations = ({ revocations = [], hired }: WorkersWorld): readonly Action[] =>
  revocations
    .filter(({ revokes }) =>
      hired?.hiring?.view.deposits.some(({ key, state }) => key === revokes && state !== 'Active'),
    )
    .map(({ metadata }) => deletion(ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata }));

/** In the ConfigMap, a drop outlasts the volumes of all validators. */
function planDrops({ entries, hosts }: WorkersWorld): readonly Action[] {
  const whyDropped = dropsOf(hosts);
  return entries
    .filter(({ dropped, peerId }) => dropped === undefined && whyDropped(peerId) !== undefined)
    .map(({ peerId, metadata: { name, namespace = '', resourceVersion } }) => {
      const dropped = whyDropped(peerId);
      // Not a later invitation of the same name.
      const patch = { metadata: { resourceVersion }, data: { dropped } };
      return { do: 'patch', kind: ConfigMap, key: { namespace, name }, patch };
    });
}
