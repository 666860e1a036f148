import { API_VERSION, keySecretName, reservationName } from '../../../api/index.ts';
import type { StakeKeyReservation, ValidatorNode } from '../../kinds.ts';
import { managed, STAKE_SECRET } from '../../labels.ts';

/** The lock on a stake key. It is created before any pod that could sign with the key. @param publicKey lower-case hex */
export function buildReservation(node: ValidatorNode, publicKey: string): StakeKeyReservation {
  const { name, namespace = '', uid = '' } = node.metadata;
  return {
    apiVersion: API_VERSION,
    kind: 'StakeKeyReservation',
    metadata: {
      name: reservationName(publicKey),
      labels: { ...managed },
      annotations: { [STAKE_SECRET]: keySecretName(node, 'stake') },
    },
    spec: { publicKey, nodeRef: { namespace, name, uid } },
  };
}
