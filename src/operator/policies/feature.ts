import { LABELS } from '../../api/index.ts';
import {
  Controller,
  type KubeObject,
  Namespace,
  NetworkPolicy,
  Pod,
  type ReconcileContext,
  Service,
} from '../../lib/kube/index.ts';
import type { Feature } from '../context/feature.ts';
import { ValidatorNode } from '../kinds.ts';
import type { Action } from '../reconcile/action.ts';
import { perform } from '../reconcile/perform.ts';
import { keysOf, lookup, watched } from '../watch/watched.ts';
import { FOR_VALIDATORS, planCopies, planLabel, publishedNetwork } from './plan.ts';

/** For `--network-policies`. @param home the operator's namespace. Undefined if the chart has policies in all that it watches */
export function policiesFeature(home: string | undefined): Feature {
  return {
    register(manager) {
      manager.add(labelController());
      if (home !== undefined) manager.add(copyController(home));
    },
  };
}

function labelController(): Controller<Pod> {
  const published = (service: Service): readonly string[] => {
    const network = publishedNetwork(service);
    return network === undefined ? [] : [`${service.metadata.namespace}/${network}`];
  };
  return new Controller(Pod, { ...watched.pods, name: 'http-port', on: ({ metadata }) => metadata.labels })
    .watches(
      Service,
      (service, stores) =>
        published(service).length === 0 ? [] : keysOf(stores.of(Pod).list(service.metadata.namespace)),
      { ...watched.services, indexes: { published }, on: publishedNetwork },
    )
    .run(async (context) => {
      const { stores, key } = context;
      const pod = stores.of(Pod).get(key);
      if (pod === undefined) return;
      const network = `${key.namespace}/${pod.metadata.labels?.[LABELS.network]}`;
      await performOrRetry(context, planLabel(pod, stores.of(Service).countByIndex('published', network) > 0));
    });
}

function copyController(home: string): Controller<Namespace> {
  const selector = { labels: FOR_VALIDATORS };
  const namespaceOf = ({ metadata }: KubeObject) => [{ namespace: '', name: metadata.namespace ?? '' }];
  return new Controller(Namespace, { name: 'network-policies' })
    .watches(ValidatorNode, namespaceOf, { ...watched.nodes, on: ({ metadata }) => metadata.uid })
    .watches(
      NetworkPolicy,
      (policy, stores) =>
        policy.metadata.namespace === home ? keysOf(stores.of(Namespace).list()) : namespaceOf(policy),
      { selector },
    )
    .run(async (context) => {
      const { stores } = context;
      const namespace = context.key.name;
      if (lookup.isTerminating(stores, namespace)) return;
      const policies = stores.of(NetworkPolicy, selector);
      const hasValidators = stores.of(ValidatorNode).list(namespace).length > 0;
      const world = { namespace, hasValidators, originals: policies.list(home), present: policies.list(namespace) };
      await performOrRetry(context, planCopies(world));
    });
}

/** No status could show a refusal, so it is an error, which is logged and counted for the alert about failing reconciles. */
async function performOrRetry(context: ReconcileContext, actions: readonly Action[]): Promise<void> {
  const [refusal] = await perform(context, actions);
  if (refusal !== undefined) throw new Error(refusal.message);
}
