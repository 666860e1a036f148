import { agreementsName, charterName, KEY_SECRET_NAMES, LABELS } from '../api/index.ts';
import type { ValidatorNode } from './kinds.ts';

/** Value of `app.kubernetes.io/managed-by` on everything that the operator creates. */
const MANAGED_BY = 'murmuration';

/** Label on everything that the operator creates. For kinds that others use too, it caches only objects with this label. */
export const managed = { 'app.kubernetes.io/managed-by': MANAGED_BY } as const;

/** Whether the operator created an object with these labels. */
export const isManaged = (labels: Readonly<Record<string, string>>): boolean =>
  labels['app.kubernetes.io/managed-by'] === MANAGED_BY;

/** Annotation on a ValidatorNode: hash of the pod by which its fleet allows the current one to be replaced. */
export const REPLACE_POD = 'murmuration.dev/replace-pod';

/** Annotation on a ValidatorNode: hash of the revision of its fleet that it was made from. */
export const REVISION = 'murmuration.dev/revision';

/** Annotation on a ValidatorNode that was cordoned by its fleet, and not by a user. */
export const CORDONED_BY_FLEET = 'murmuration.dev/cordoned-by-fleet';

/** Annotation on a ValidatorNode whose fleet wants no pods: it has none, and keeps its volume and keys. Its value is `true`, `Suspended` or `Asleep`. */
export const SCALED_TO_ZERO = 'murmuration.dev/scaled-to-zero';

/** Annotation on a ValidatorNode that its fleet has added to hold the chunks while all others are replaced. */
export const TEMPORARY = 'murmuration.dev/temporary';

/** Annotation on a StakeKeyReservation: name of the Secret that contains the key. */
export const STAKE_SECRET = 'murmuration.dev/stake-secret';

/** Annotation on a Secret: uid of the ValidatorNode that the operator made the key for. Secrets of release 0.1.0 lack it. */
export const MADE_FOR = 'murmuration.dev/made-for';

/** Annotation on a pod: public key that its signer was started for, in lower-case hex. Pods of release 0.1.0 lack it. */
export const STAKE_KEY = 'murmuration.dev/stake-key';

/** Annotation on a pod: peer id that it was started with. Pods of release 0.1.0 lack it. */
export const PEER_ID = 'murmuration.dev/peer-id';

/** Label on a validator's pod that no Service offers outside the cluster. The chart's NetworkPolicies open port 8080 of the others. */
export const HTTP_INTERNAL = 'murmuration.dev/http-internal';

/** Label by which Argo CD finds the objects of an application. It deletes those that have no owner and are not in Git. */
export const INSTANCE = 'app.kubernetes.io/instance';

/** Labels of the pod and the Service of one validator. They are part of the pod's hash, so they never change. */
export function validatorLabels(node: ValidatorNode): Readonly<Record<string, string>> {
  const fleet = node.metadata.labels?.[LABELS.fleet];
  return {
    'app.kubernetes.io/name': 'murmuration-validator',
    [INSTANCE]: node.metadata.name,
    'app.kubernetes.io/component': 'validator',
    ...managed,
    [LABELS.node]: node.metadata.name,
    [LABELS.network]: node.spec.network,
    ...(fleet === undefined ? {} : { [LABELS.fleet]: fleet }),
  };
}

/** Selects the validator pods of a network, of every release. */
export const validatorsOf = (network: string): Record<string, string> => ({
  'app.kubernetes.io/name': 'murmuration-validator',
  ...managed,
  [LABELS.network]: network,
});

/** The label of {@link validatorsOf} that neither network policies nor the operator's caches select by. */
export const APP_NAME = 'app.kubernetes.io/name';

/** Takes the pod of a convicted validator out of the Services of all Models. */
export const convictedLabels = { [APP_NAME]: 'murmuration-convicted-validator' } as const;

/** Labels of the volume and the keys of one validator. These have no owner, so they must not seem to be part of an application. */
export function retainedLabels(node: ValidatorNode): Readonly<Record<string, string>> {
  const { [INSTANCE]: _, ...labels } = validatorLabels(node);
  return labels;
}

/** Names of the objects of one validator. */
export const names = {
  ...KEY_SECRET_NAMES,
  volume: (node: string): string => `${node}-data`,
  charter: charterName,
  agreements: agreementsName,
} as const;

/** Labels of the ConfigMaps with charters. */
export const charterLabels = { ...managed, 'app.kubernetes.io/component': 'charter' } as const;

/** Zone label of a Kubernetes node. */
export const ZONE = 'topology.kubernetes.io/zone';
