import { LABELS, PORTS, seatServiceName } from '../../../api/index.ts';
import { controllerOf, type Existing, ownerReference, type Service } from '../../../lib/kube/index.ts';
import type { Network } from '../../kinds.ts';
import { isManaged, managed } from '../../labels.ts';
import type { SeatWorld } from '../world.ts';

/** The Service by which other owners reach a seat, with the joint port only; undefined if the seat asks for none. */
export function buildSeatService(
  network: Existing<Network>,
  { node, service }: SeatWorld['spec'],
): Service | undefined {
  if (service === undefined) return undefined;
  const { name, namespace = '' } = network.metadata;
  const { type, nodePort, annotations = {} } = service;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: seatServiceName(node),
      namespace,
      labels: { ...managed, [LABELS.network]: name, [LABELS.exposedSeat]: 'true' },
      ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
      ownerReferences: [ownerReference(network)],
    },
    spec: {
      type,
      // A seat that is not ready may need the other owners to become so.
      publishNotReadyAddresses: true,
      selector: { [LABELS.node]: node, [LABELS.network]: name },
      // By number, since a named port would replace the pod.
      ports: [
        {
          name: 'joint',
          port: PORTS.joint,
          targetPort: PORTS.joint,
          protocol: 'TCP',
          ...(nodePort === undefined ? {} : { nodePort }),
        },
      ],
    },
  };
}

/** Whether the operator has created a Service for this Network, or for an earlier one with its name. */
export function isOwnService(service: Service, { metadata }: Network): boolean {
  const { labels = {} } = service.metadata;
  const isOfNetwork =
    labels[LABELS.network] === metadata.name && (controllerOf(service)?.kind ?? 'Network') === 'Network';
  return isManaged(labels) && LABELS.exposedSeat in labels && isOfNetwork;
}
