import { LABELS, PORTS } from '../../../api/index.ts';
import { ownerReference, type Service } from '../../../lib/kube/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { validatorLabels } from '../../labels.ts';

/**
 * Headless Service for the validator's DNS name. It includes pods that are not ready, since a validator becomes ready by
 * connecting to its peers.
 */
export function buildService(node: ValidatorNode): Service {
  const { name, namespace } = node.metadata;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      labels: validatorLabels(node),
      ownerReferences: [ownerReference(node)],
    },
    spec: {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: { [LABELS.node]: name },
      ports: [
        { name: 'p2p', port: PORTS.p2p, targetPort: 'p2p', protocol: 'TCP' },
        { name: 'lines', port: PORTS.lines, targetPort: 'lines', protocol: 'TCP' },
        { name: 'http', port: PORTS.http, targetPort: 'http', protocol: 'TCP' },
        // By number, since a named port would replace the pods.
        { name: 'code', port: PORTS.code, targetPort: PORTS.code, protocol: 'TCP' },
      ],
    },
  };
}
