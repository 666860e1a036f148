// The controllers of Kubernetes that our kinds need: garbage collection by owner references, deletion of namespaces,
// the status of PodDisruptionBudgets, and default service accounts.

import type { Dependencies } from '../dependencies.ts';
import type { Objects } from '../objects.ts';
import type { Resources } from '../resource.ts';
import { DisruptionController } from './disruption-budgets.ts';
import { followAll } from './follow-all.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { NamespaceController } from './namespaces.ts';
import { WorkQueue } from './queue.ts';
import { ServiceAccountController } from './service-accounts.ts';

/** Starts the controllers. Returns a function that stops them. */
export function startControllers(
  objects: Objects,
  resources: Resources,
  dependencies: Pick<Dependencies, 'clock' | 'log'>,
): () => void {
  const queue = new WorkQueue(dependencies);
  const controllers = [
    new GarbageCollector(objects, resources, queue),
    new NamespaceController(objects, resources, queue),
    new DisruptionController(objects, resources, queue, dependencies.clock),
    new ServiceAccountController(objects, resources, queue),
  ];
  const end = followAll(objects, resources, (resource, change) => {
    for (const controller of controllers) controller.onChange(resource, change);
  });
  return () => {
    end();
    queue.stop();
  };
}
