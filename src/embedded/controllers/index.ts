// The controllers of Kubernetes that our kinds need: garbage collection by owner references, deletion of namespaces,
// the status of PodDisruptionBudgets, and default service accounts.

import type { Dependencies } from '../dependencies.ts';
import type { Objects } from '../objects.ts';
import type { Resources } from '../resource.ts';
import { Budgets } from './disruption-budgets.ts';
import { followAll } from './follow-all.ts';
import { Owners } from './garbage-collector.ts';
import { Namespaces } from './namespaces.ts';
import { Queue } from './queue.ts';
import { Accounts } from './service-accounts.ts';

/** Starts the controllers. Returns a function that stops them. */
export function startCollector(
  objects: Objects,
  resources: Resources,
  dependencies: Pick<Dependencies, 'clock' | 'log'>,
): () => void {
  const queue = new Queue(dependencies);
  const controllers = [
    new Owners(objects, resources, queue),
    new Namespaces(objects, resources, queue),
    new Budgets(objects, resources, queue, dependencies.clock),
    new Accounts(objects, resources, queue),
  ];
  const end = followAll(objects, resources, (resource, change) => {
    for (const controller of controllers) controller.learn(resource, change);
  });
  return () => {
    end();
    queue.end();
  };
}
