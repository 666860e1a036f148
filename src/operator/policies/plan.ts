/** What the NetworkPolicies of the chart need from the operator: copies in further namespaces, and a label on pods. Pure. */
import { LABELS } from '../../api/index.ts';
import { type Existing, keyOf, NetworkPolicy, Pod, type Service } from '../../lib/kube/index.ts';
import { HTTP_INTERNAL, isManaged, managed } from '../labels.ts';
import { type Action, deletion } from '../reconcile/action.ts';

/** On the policies of the chart that every namespace with validators needs, and on their copies. */
export const FOR_VALIDATORS = { 'murmuration.dev/for-validators': 'true' } as const;

export interface PolicyWorld {
  readonly namespace: string;
  readonly hasValidators: boolean;
  /** The policies with {@link FOR_VALIDATORS} in the operator's namespace, and in this one. */
  readonly originals: readonly Existing<NetworkPolicy>[];
  readonly present: readonly Existing<NetworkPolicy>[];
}

const isCopy = ({ metadata }: NetworkPolicy): boolean => isManaged(metadata.labels ?? {});

/** A copy has a name of its own, so that Helm can later create the policy itself. The operator may write only these names. */
export function planCopies({ namespace, hasValidators, originals, present }: PolicyWorld): readonly Action[] {
  const names = new Set(present.map(({ metadata }) => metadata.name));
  const copies = originals
    .filter((one) => hasValidators && !isCopy(one) && !names.has(one.metadata.name))
    .map(
      ({ metadata, spec }): NetworkPolicy => ({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: `${metadata.name}-copy`, namespace, labels: { ...managed, ...FOR_VALIDATORS } },
        spec,
      }),
    );
  const isWanted = ({ metadata }: NetworkPolicy): boolean => copies.some((one) => one.metadata.name === metadata.name);
  return [
    ...copies.map((object): Action => ({ do: 'apply', kind: NetworkPolicy, object })),
    ...present.filter((one) => isCopy(one) && !isWanted(one)).map((one) => deletion(NetworkPolicy, one)),
  ];
}

/** The network that the Service of a Model offers to clients outside the cluster, if it does. */
export function publishedNetwork({ metadata: { labels = {} }, spec }: Service): string | undefined {
  const isPublished = spec?.type === 'NodePort' || spec?.type === 'LoadBalancer' || Boolean(spec?.externalIPs?.length);
  return isPublished && LABELS.model in labels ? labels[LABELS.network] : undefined;
}

/**
 * The label closes the port, and not the other way round, so that a load balancer keeps its pods between an upgrade of the chart and the start
 * of this operator. It is patched, so that no pod is replaced. A new pod has it before its containers run.
 */
export function planLabel(pod: Pod, isPublished: boolean): readonly Action[] {
  const { labels = {} } = pod.metadata;
  if (!(LABELS.network in labels) || isPublished !== HTTP_INTERNAL in labels) return [];
  const patch = { metadata: { labels: { [HTTP_INTERNAL]: isPublished ? null : 'true' } } };
  return [{ do: 'patch', kind: Pod, key: keyOf(pod), patch }];
}
