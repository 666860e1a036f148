/** `pods/NAME/eviction`: deletes a pod if its PodDisruptionBudget allows it. Used by `kubectl drain`. */

import { selectorText } from '../../controllers/selector.ts';
import type { KubeObject } from '../../json.ts';
import { asRecord } from '../../json.ts';
import { isReady } from '../../pod.ts';
import type { Resource } from '../../resource.ts';
import { StatusError } from '../../status-error.ts';
import { deleteOptions } from '../options.ts';
import { type Cluster, type ObjectRequestContext, readObject, respond, SUCCESS } from '../request.ts';

export async function evict(context: ObjectRequestContext): Promise<void> {
  const { cluster, reply, query, resource, ref } = context;
  const body = asRecord(await readObject(context));
  const options = deleteOptions(query, body.deleteOptions ?? undefined);
  const pod = cluster.objects.get(resource, ref);
  const budgets = cluster.resources.find('policy', 'v1', 'poddisruptionbudgets');
  if (budgets !== undefined) checkAndDecrement(cluster, budgets, resource, pod, options.dryRun === true);
  cluster.objects.delete(resource, ref, options);
  respond(reply, SUCCESS, 201);
}

/** Uses one of the disruptions that the pod's budget allows. @throws StatusError if none is left */
function checkAndDecrement(
  { objects }: Cluster,
  budgets: Resource,
  pods: Resource,
  pod: KubeObject,
  dryRun: boolean,
): void {
  const { namespace = '', name } = pod.metadata;
  const covers = ({ spec }: KubeObject): boolean => {
    const labelSelector = selectorText(asRecord(spec).selector);
    if (labelSelector === undefined) return false;
    return objects.list(pods, { namespace, labelSelector, fieldSelector: `metadata.name=${name}` }).items.length > 0;
  };
  for (const budget of objects.list(budgets, { namespace }).items.filter(covers)) {
    const status = asRecord(budget.status);
    const [allowed, needed, healthy] = [status.disruptionsAllowed, status.desiredHealthy, status.currentHealthy].map(
      Number,
    );
    // An unhealthy pod may be evicted if there are enough healthy ones.
    const isFree =
      asRecord(budget.spec).unhealthyPodEvictionPolicy === 'AlwaysAllow' || Number(healthy) >= Number(needed);
    if (!isReady(pod) && isFree) continue;
    if (!(Number(allowed) > 0)) throw budgetViolation(budget.metadata.name, Number(needed), Number(healthy));
    // Count it now, since the next eviction may come before the controller updates the status.
    const left = { ...status, disruptionsAllowed: Number(allowed) - 1 };
    if (!dryRun) objects.amend(budgets, { namespace, name: budget.metadata.name }, (is) => ({ ...is, status: left }));
  }
}

const budgetViolation = (budget: string, needed: number, healthy: number): StatusError =>
  new StatusError(429, 'TooManyRequests', "Cannot evict pod as it would violate the pod's disruption budget.", {
    causes: [
      {
        reason: 'DisruptionBudget',
        message: `The disruption budget ${budget} needs ${needed} healthy pods and has ${healthy} currently`,
      },
    ],
  });
