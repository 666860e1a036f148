import { LABELS } from '../../api/index.ts';
import type { KubeObject, ObjectKey } from '../../lib/kube/index.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import { names } from '../labels.ts';

/**
 * The key under which a network is reconciled: that of the ConfigMap with its charter, since a network has no object of its
 * own.
 */
export const networkKey = (namespace: string | undefined, network: string): ObjectKey => ({
  namespace: namespace ?? '',
  name: names.charter(network),
});

/** Key of the network in an object's labels. */
export function labelledNetwork({ metadata }: KubeObject): readonly ObjectKey[] {
  const network = metadata.labels?.[LABELS.network];
  return network === undefined ? [] : [networkKey(metadata.namespace, network)];
}

/** Name of the network with this key. */
export const networkOfKey = ({ name }: ObjectKey): string => name.replace(/-charter$/, '');

/** `namespace/network` of a ValidatorNode or a Model. */
export const networkIdOf = ({ metadata, spec }: ValidatorNode | Model): string =>
  `${metadata.namespace ?? ''}/${spec.network}`;
